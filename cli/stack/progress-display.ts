import type { Cli } from '../cli.ts';
import { redrawn } from '../output/safe-terminal.ts';
import { progressText, stackLines } from './progress-lines.ts';
import type { ServiceView } from './progress-lines.ts';

export type Display = (services: readonly ServiceView[]) => void;

/** Shows one line per service: redrawn in place on a terminal, otherwise printed again on each advance or error. */
export function stackDisplay(cli: Cli, isQuiet: boolean): Display {
  if (isQuiet) return () => undefined;
  return cli.terminal.isTty ? liveDisplay(cli) : plainDisplay(cli);
}

function liveDisplay({ terminal }: Cli): Display {
  let before: readonly string[] = [];
  return (services) => {
    const lines = stackLines(services, terminal.columns - 1);
    if (lines.join('\n') === before.join('\n')) return;
    terminal.out(redrawn(before.length, lines));
    before = lines;
  };
}

function plainDisplay({ terminal }: Cli): Display {
  const before = new Map<string, string>();
  return (services) => {
    for (const { name, view } of services) {
      if (view === undefined) continue;
      const errors = view.places.map(({ error }) => error).join('\n');
      const news = `${view.done}/${view.desired} ${view.waitingFor?.join()} ${view.endText} ${errors}`;
      if (before.get(name) === news) continue;
      before.set(name, news);
      terminal.out(`${name}  ${progressText(view).replace(/\p{Cc}/gu, ' ')}\n`);
    }
  };
}
