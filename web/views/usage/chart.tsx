/** One graph over time. This file brings uPlot, so it is loaded only when a graph is shown. */
import type { JSX } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import uPlot from 'uplot';
import type { Tone } from '../../model/tone.ts';
import { loneSamples } from '../../model/usage.ts';
import { theme } from '../../ui/theme.ts';

export interface Line {
  readonly label: string;
  readonly tone: Tone;
  readonly values: readonly (number | null)[];
  /** A reference, such as a reservation: dashed and not filled. */
  readonly isReference?: boolean;
}

export interface Mark {
  readonly atMs: number;
  readonly label: string;
}

export interface ChartProps {
  readonly title: string;
  /** In seconds. */
  readonly times: readonly number[];
  readonly lines: readonly Line[];
  readonly marks: readonly Mark[];
  readonly format: (value: number) => string;
  /** `bytes` has ticks at powers of two; `count` has them at whole numbers, and is drawn in steps. */
  readonly scale?: 'bytes' | 'count';
}

const height = 140;
const clockText = new Intl.DateTimeFormat(undefined, { timeStyle: 'short', hourCycle: 'h23' });
const exactText = new Intl.DateTimeFormat(undefined, { timeStyle: 'medium', hourCycle: 'h23' });
const increments = {
  bytes: Array.from({ length: 50 }, (_, power) => 2 ** power),
  count: [1, 10, 100, 1000, 10_000].flatMap((base) => [base, 2 * base, 5 * base]),
};

/** A canvas cannot use variables, so the browser resolves them on an element. */
function colourOf(element: HTMLElement, name: string): string {
  element.style.color = `var(--${name === 'idle' ? 'muted' : name})`;
  return getComputedStyle(element).color;
}

function drawMarks(plot: uPlot, marks: readonly Mark[], colour: string, family: string): void {
  const { ctx, bbox } = plot;
  const ratio = devicePixelRatio;
  ctx.save();
  Object.assign(ctx, { strokeStyle: colour, fillStyle: colour, lineWidth: ratio });
  Object.assign(ctx, {
    font: `${12 * ratio}px ${family}`,
    textAlign: 'left',
    textBaseline: 'bottom',
  });
  ctx.setLineDash([]);
  const right = bbox.left + bbox.width;
  // From the right, so that the latest of several close marks keeps its label.
  let free = Infinity;
  for (const { atMs, label } of marks.toSorted((a, b) => b.atMs - a.atMs)) {
    const x = Math.min(Math.round(plot.valToPos(atMs / 1000, 'x', true)), right) + ratio / 2;
    if (x < bbox.left) break;
    const width = ctx.measureText(label).width + 8 * ratio;
    const left = x + width > right ? x - width : x;
    const hasLabel = left + width <= free;
    ctx.beginPath();
    ctx.moveTo(x, bbox.top - (hasLabel ? 16 * ratio : 0));
    ctx.lineTo(x, bbox.top + bbox.height);
    ctx.stroke();
    if (!hasLabel) continue;
    ctx.fillText(label, left + 4 * ratio, bbox.top - 4 * ratio);
    free = left;
  }
  ctx.restore();
}

function optionsOf(
  host: HTMLElement,
  latest: () => ChartProps,
  onPoint: (index: number | undefined) => void,
): uPlot.Options {
  const { lines, format, scale } = latest();
  const [muted, line] = [colourOf(host, 'muted'), colourOf(host, 'line')];
  const family = getComputedStyle(host).fontFamily;
  const axis = { stroke: muted, font: `12px ${family}`, ticks: { show: false } };
  const stepped = scale === 'count' ? uPlot.paths.stepped?.({ align: 1 }) : undefined;
  return {
    width: host.clientWidth,
    height,
    padding: [20, 16, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false, y: false }, sync: { key: 'usage' } },
    scales: { y: { range: (_plot, _min, max) => [0, max > 0 ? 1.1 * max : 1] } },
    axes: [
      {
        ...axis,
        size: 24,
        space: 70,
        incrs: [1, 2, 5, 10, 15, 30, 60, 120, 180, 360, 720].map((minutes) => 60 * minutes),
        grid: { show: false },
        values: (_plot, ticks) => ticks.map((seconds) => clockText.format(seconds * 1000)),
      },
      {
        ...axis,
        size: (_plot, labels) =>
          12 + 7 * Math.max(1, ...(labels ?? []).map((label) => label.length)),
        space: 28,
        grid: { stroke: line, width: 1 },
        values: (_plot, ticks) => ticks.map(format),
        ...(scale && { incrs: increments[scale] }),
      },
    ],
    series: [
      {},
      ...lines.map(({ tone, isReference }, at): uPlot.Series => {
        const stroke = colourOf(host, tone);
        const look =
          isReference === true
            ? { dash: [6, 6], width: 1 }
            : { fill: `rgb(from ${stroke} r g b / 0.1)`, width: 1.5 };
        const filter = (): number[] | null => {
          const lone = isReference === true ? [] : loneSamples(latest().lines[at]?.values ?? []);
          return lone.length > 0 ? lone : null;
        };
        const points = { show: false, filter, size: 6, fill: stroke };
        return { stroke, ...look, points, ...(stepped && { paths: stepped }) };
      }),
    ],
    hooks: {
      draw: [(plot) => drawMarks(plot, latest().marks, muted, family)],
      setCursor: [(plot) => onPoint(plot.cursor.idx ?? undefined)],
    },
  };
}

const dataOf = ({ times, lines }: ChartProps): uPlot.AlignedData => [
  [...times],
  ...lines.map(({ values }) => [...values]),
];

export function Chart(props: ChartProps): JSX.Element {
  const { title, times, lines, format } = props;
  const host = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot | undefined>(undefined);
  const latest = useRef(props);
  latest.current = props;
  const [pointed, setPointed] = useState<number>();

  useLayoutEffect(() => {
    const element = host.current;
    if (element === null) return undefined;
    const own = new uPlot(
      optionsOf(element, () => latest.current, setPointed),
      dataOf(props),
      element,
    );
    const observer = new ResizeObserver(() =>
      requestAnimationFrame(
        () =>
          own.width !== element.clientWidth && own.setSize({ width: element.clientWidth, height }),
      ),
    );
    observer.observe(element);
    plot.current = own;
    return () => {
      observer.disconnect();
      own.destroy();
    };
  }, [theme.value, lines.map(({ label }) => label).join()]);
  useEffect(() => plot.current?.setData(dataOf(props)), [times, props.marks.length]);

  const valueOf = ({ values }: Line): string => {
    // The last step may not have its sample yet.
    const value = pointed === undefined ? (values.at(-1) ?? values.at(-2)) : values[pointed];
    return value === null || value === undefined ? '–' : format(value);
  };
  const peak = Math.max(0, ...(lines[0]?.values ?? []).map((value) => value ?? 0));
  return (
    <figure class="card chart">
      <figcaption class="row">
        <h3>{title}</h3>
        <span class="row push small">
          {lines.map((one) => (
            <span class={`key tone-${one.tone}${one.isReference === true ? ' is-reference' : ''}`}>
              <strong>{valueOf(one)}</strong> <span class="muted">{one.label}</span>
            </span>
          ))}
        </span>
      </figcaption>
      {pointed !== undefined && (
        <span class="chart-time muted small">{exactText.format((times[pointed] ?? 0) * 1000)}</span>
      )}
      <div ref={host} role="img" aria-label={`${title} over time, at most ${format(peak)}`} />
    </figure>
  );
}
