/** The lines of a log. Only those in sight are drawn; it follows the end until the reader scrolls up. */
import type { JSX } from 'preact';
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { colouredSpans, withMatches } from '../../model/ansi.ts';
import type { Span } from '../../model/ansi.ts';
import { counted } from '../../model/format.ts';
import { firstRows, lineAt } from '../../model/log-ring.ts';
import type { LogLine, LogSnapshot, LogSource } from '../../model/log-ring.ts';
import { localText } from '../../model/time-range.ts';
import { Icon } from '../../ui/icon.tsx';

export interface SourceLabel {
  readonly text: string;
  /** The whole name, as in a download. */
  readonly name: string;
  readonly title: string;
  readonly href: string;
  /** Sources with the same number have the same colour. */
  readonly group: number;
}

interface PaneProps {
  readonly logs: LogSnapshot;
  readonly labelOf: (source: LogSource) => SourceLabel;
  /** In columns. */
  readonly labelWidth: number;
  /** Marked in the lines. */
  readonly words: string;
  readonly isLive: boolean;
}

/** Red and yellow are left to the lines themselves. */
const labelColours = ['blue', 'magenta', 'cyan', 'green', 'grey'];
/** With fewer columns, the time and the task have a row of their own. */
const narrowColumns = 80;
const spareRows = 10;
const probeText = '0'.repeat(50);

function Piece({ text, colour, background, isMatch }: Span): JSX.Element {
  if (isMatch) return <mark>{text}</mark>;
  if (colour + background === '') return <>{text}</>;
  return <span class={background ? `ansi-${background} is-filled` : `ansi-${colour}`}>{text}</span>;
}

function Line(props: {
  readonly line: LogLine;
  readonly label: SourceLabel;
  readonly words: string;
  readonly hasDate: boolean;
}): JSX.Element {
  const { line, label, words, hasDate } = props;
  const time = localText(line.atMs).replace('T', ' ');
  const text = useMemo(
    () => withMatches(colouredSpans(line.text), words).map((span) => <Piece {...span} />),
    [line, words],
  );
  return (
    <div class={line.isStderr ? 'log-line is-stderr' : 'log-line'}>
      <time title={line.isStderr ? `${time}, standard error` : time}>
        {hasDate ? time.slice(5, 19) : time.slice(11)}
      </time>
      <a
        class={`ansi-${labelColours[label.group % labelColours.length]}`}
        href={label.href}
        title={label.title}
        tabIndex={-1}
      >
        {label.text}
      </a>
      <span>{text}</span>
    </div>
  );
}

export function LogPane({ logs, labelOf, labelWidth, words, isLive }: PaneProps): JSX.Element {
  const [frame, probe] = [useRef<HTMLDivElement>(null), useRef<HTMLSpanElement>(null)];
  const [size, setSize] = useState({ columns: 120, rowPx: 20, heightPx: 800 });
  /** Where the reader has scrolled to; undefined while the pane follows the end. */
  const [topPx, setTopPx] = useState<number>();
  const lastTopPx = useRef(0);
  // While the reader is further up, lines are added only as long as that moves none of the others.
  const held = useRef(logs);
  const last = held.current.lines.length - 1;
  if (topPx === undefined || logs.lines[last] === held.current.lines[last]) held.current = logs;
  const { lines, dropped } = held.current;
  const total = logs.dropped + logs.lines.length;
  const seenCount = useRef(0);
  if (topPx === undefined) seenCount.current = dropped + lines.length;

  const hasDate =
    localText(lines[0]?.atMs ?? 0).slice(0, 10) !== localText(Date.now()).slice(0, 10);
  const timeWidth = hasDate ? 14 : 12;
  const isNarrow = size.columns < narrowColumns;
  // The style sheet puts two columns before, between and after the parts of a line; one if it is narrow.
  const columns = Math.max(10, size.columns - (isNarrow ? 2 : timeWidth + labelWidth + 8));
  const rows = useMemo(
    () => firstRows(lines, columns, isNarrow ? 1 : 0),
    [lines, columns, isNarrow],
  );
  const [rowCount, sightRows] = [rows.at(-1) ?? 0, size.heightPx / size.rowPx];
  const topRow = topPx === undefined ? rowCount - sightRows : topPx / size.rowPx;
  const first = lineAt(rows, topRow - spareRows);
  const end = lineAt(rows, topRow + sightRows + spareRows) + 1;

  useLayoutEffect(() => {
    const measure = (): void => {
      const letters = probe.current?.getBoundingClientRect();
      if (frame.current === null || !letters?.width) return;
      const { clientWidth, clientHeight: heightPx } = frame.current;
      const fitting = Math.floor((clientWidth * probeText.length) / letters.width);
      setSize({ columns: fitting, rowPx: letters.height, heightPx });
    };
    const observer = new ResizeObserver(measure);
    if (frame.current !== null) observer.observe(frame.current);
    measure();
    return () => observer.disconnect();
  }, []);

  const onScroll = (): void => {
    if (frame.current === null) return;
    const { scrollTop, scrollHeight, clientHeight } = frame.current;
    const isUp = scrollTop < lastTopPx.current;
    lastTopPx.current = scrollTop;
    if (scrollHeight - scrollTop - clientHeight < 2) setTopPx(undefined);
    else if (isUp || topPx !== undefined) setTopPx(scrollTop);
  };
  // New lines can arrive between the reader's scrolling and its event, and must not undo it.
  const box = frame.current;
  const isLeaving =
    box !== null &&
    box.scrollTop < lastTopPx.current &&
    box.scrollHeight - box.scrollTop - box.clientHeight >= 2;
  useLayoutEffect(() => {
    if (frame.current === null || topPx !== undefined || isLeaving) return;
    frame.current.scrollTop = frame.current.scrollHeight;
    lastTopPx.current = frame.current.scrollTop;
  });

  const layout = {
    height: `${rowCount * size.rowPx}px`,
    paddingTop: `${(rows[first] ?? 0) * size.rowPx}px`,
    '--time-width': `${timeWidth}ch`,
    '--label-width': `${labelWidth}ch`,
    '--text-width': `${columns + 0.5}ch`,
  };
  const unseen = total - seenCount.current;
  return (
    <div class="log-pane">
      <div
        class={isNarrow ? 'log-frame is-narrow' : 'log-frame'}
        ref={frame}
        role="log"
        aria-live="off"
        aria-label="Log lines"
        tabIndex={0}
        onScroll={onScroll}
        onKeyDown={({ key }) => key === 'End' && setTopPx(undefined)}
      >
        <span class="log-probe" ref={probe} aria-hidden="true">
          {probeText}
        </span>
        <div class="log-lines" style={layout}>
          {lines.slice(first, end).map((line) => (
            <Line
              key={line.key}
              line={line}
              label={labelOf(line.source)}
              words={words}
              hasDate={hasDate}
            />
          ))}
        </div>
      </div>
      {topPx !== undefined && (
        <button
          type="button"
          class="button is-primary log-follow"
          onClick={() => {
            setTopPx(undefined);
            frame.current?.focus();
          }}
        >
          <Icon name="down" />
          {isLive ? 'Follow' : 'Go to the end'}
          {unseen > 0 && ` · ${counted(unseen, 'new line')}`}
        </button>
      )}
    </div>
  );
}
