/**
 * The page that the terminal view frames, because xterm.js needs inline styles. It only draws: the view runs the program,
 * over the dashboard's one connection.
 */
import { FitAddon } from '@xterm/addon-fit';
import { Terminal } from '@xterm/xterm';
import type { TerminalWindow } from './views/terminal/session.ts';
import '@xterm/xterm/css/xterm.css';
import './style/tokens.css';
import './style/terminal.css';

const host = document.getElementById('app') ?? document.body;
const { fontFamily, color, backgroundColor } = getComputedStyle(document.body);
const terminal = new Terminal({
  fontFamily,
  fontSize: 13,
  lineHeight: 1.2,
  scrollback: 5_000,
  minimumContrastRatio: 4.5,
  theme: { foreground: color, background: backgroundColor },
  // A program must not be able to offer a link whose address differs from its text.
  linkHandler: { activate: () => undefined },
});
const fit = new FitAddon();
terminal.loadAddon(fit);
terminal.open(host);
fit.fit();
new ResizeObserver(() => fit.fit()).observe(host);
// Shift-Tab leaves the terminal, and Ctrl-C copies while something is selected.
terminal.attachCustomKeyEventHandler(
  ({ key, shiftKey, ctrlKey }) =>
    !(key === 'Tab' && shiftKey) && !(key === 'c' && ctrlKey && terminal.hasSelection()),
);
document.addEventListener('copy', () => setTimeout(() => terminal.clearSelection()));
(window as TerminalWindow).terminal = terminal;
