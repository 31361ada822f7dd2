/** The editor of a Compose file. It lives in a shadow root, where CodeMirror needs no inline styles. */
import { defaultKeymap, history, historyKeymap } from '@codemirror/commands';
import { yaml } from '@codemirror/lang-yaml';
import { syntaxTree } from '@codemirror/language';
import { StateEffect, StateField } from '@codemirror/state';
import type { Range } from '@codemirror/state';
import { Decoration, EditorView, keymap, lineNumbers, placeholder } from '@codemirror/view';
import type { DecorationSet } from '@codemirror/view';
import type { JSX } from 'preact';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import type { Finding } from '../../model/draft.ts';

const showFindings = StateEffect.define<readonly Finding[]>();

const markedLines = StateField.define<DecorationSet>({
  create: () => Decoration.none,
  update(marks, { effects, changes, newDoc }) {
    const findings = effects.find((effect) => effect.is(showFindings))?.value as
      | readonly Finding[]
      | undefined;
    if (findings === undefined) return marks.map(changes);
    const lines = findings
      .filter(({ line }) => line > 0 && line <= newDoc.lines)
      .map(({ line, isError, text }) =>
        Decoration.line({
          class: isError ? 'is-error' : 'is-warning',
          attributes: { title: text },
        }).range(newDoc.line(line).from),
      );
    return Decoration.set(lines, true);
  },
  provide: (field) => EditorView.decorations.from(field),
});

const tokens = new Map(
  ['Key', 'Comment', 'QuotedLiteral'].map((name) => [name, Decoration.mark({ class: name })]),
);

const colours = EditorView.decorations.of(({ state, viewport }) => {
  const marks: Range<Decoration>[] = [];
  syntaxTree(state).iterate({
    ...viewport,
    enter({ name, from, to }) {
      const mark = tokens.get(name);
      if (mark !== undefined && from < to) marks.push(mark.range(from, to));
      return mark === undefined;
    },
  });
  return Decoration.set(marks, true);
});

const look = EditorView.theme({
  '&': { height: '100%', fontSize: 'var(--text-s)' },
  '&.cm-focused': { outline: 'none' },
  '.cm-scroller': { fontFamily: 'var(--font-mono)', fontVariantLigatures: 'none', lineHeight: 1.7 },
  '.cm-content': { padding: 'var(--space-3) 0', caretColor: 'var(--ink) !important' },
  '.cm-gutters': { padding: '0 var(--space-2)', border: 0, background: 'var(--surface)' },
  '.cm-gutterElement, .cm-placeholder, .Comment': { color: 'var(--muted)' },
  '.cm-placeholder': { height: '1lh' },
  '.Key': { color: 'var(--busy)' },
  '.QuotedLiteral': { color: 'var(--ok)' },
  '.is-warning': { background: 'var(--warn-soft)', boxShadow: 'inset 2px 0 var(--warn)' },
  '.is-error': { background: 'var(--bad-soft)', boxShadow: 'inset 2px 0 var(--bad)' },
});

const example = `# Paste a Compose file here, or open one.
services:
  web:
    image: nginx:1.29
    ports: ["8080:80"]`;

interface EditorProps {
  readonly text: string;
  readonly findings: readonly Finding[];
  /** A new object moves the cursor to its line. */
  readonly chosen: Pick<Finding, 'line'> | undefined;
  readonly onChange: (text: string) => void;
}

export function Editor(props: EditorProps): JSX.Element {
  const { text, findings, chosen } = props;
  const host = useRef<HTMLDivElement>(null);
  const view = useRef<EditorView | undefined>(undefined);
  const latest = useRef(props);
  latest.current = props;
  useLayoutEffect(() => {
    const root = host.current?.attachShadow({ mode: 'open' });
    if (root === undefined) return undefined;
    const extensions = [
      lineNumbers(),
      history(),
      keymap.of([...defaultKeymap, ...historyKeymap]),
      yaml(),
      placeholder(example),
      EditorView.lineWrapping,
      // Chromium would replace the selection with elements that have inline styles, which the page's policy forbids.
      EditorView.domEventHandlers({
        beforeinput({ inputType, data }, own) {
          if (inputType !== 'insertText' || data === null || own.state.selection.main.empty)
            return false;
          own.dispatch(own.state.replaceSelection(data), {
            userEvent: 'input.type',
            scrollIntoView: true,
          });
          return true;
        },
      }),
      EditorView.contentAttributes.of({ 'aria-label': 'Compose file', tabindex: '0' }),
      EditorView.updateListener.of(
        ({ docChanged, state }) => docChanged && latest.current.onChange(state.doc.toString()),
      ),
      [markedLines, colours, look],
    ];
    view.current = new EditorView({ root, parent: root, doc: text, extensions });
    return () => view.current?.destroy();
  }, []);
  useLayoutEffect(() => {
    const doc = view.current?.state.doc;
    if (doc !== undefined && doc.toString() !== text)
      view.current?.dispatch({ changes: { from: 0, to: doc.length, insert: text } });
  }, [text]);
  useEffect(() => view.current?.dispatch({ effects: showFindings.of(findings) }), [findings]);
  useEffect(() => {
    const doc = view.current?.state.doc;
    if (chosen === undefined || doc === undefined) return;
    const anchor = doc.line(Math.min(doc.lines, chosen.line)).to;
    view.current?.dispatch({ selection: { anchor }, scrollIntoView: true });
    view.current?.focus();
  }, [chosen]);
  // Outside the shadow root, a key seems to be pressed on this element, and "/" would be taken for the shortcut.
  return (
    <div class="editor" ref={host} onKeyDown={(key) => key.key === '/' && key.stopPropagation()} />
  );
}
