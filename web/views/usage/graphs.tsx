/** The graphs of a service, a task or a node. */
import type { JSX } from 'preact';
import { ControlService } from '#proto';
import type { GetUsageHistoryResponse, Resources } from '#proto';
import { call, useQuery } from '../../api/index.ts';
import { counted, cpuText, memoryText } from '../../model/format.ts';
import { firstStep, timesOf, withGaps } from '../../model/usage.ts';
import { Choice } from '../../ui/controls.tsx';
import { query } from '../../ui/location.ts';
import { Section } from '../../ui/page.tsx';
import { Loaded } from '../../ui/states.tsx';
import type { ChartProps, Line, Mark } from './chart.tsx';
import { samplePeriodMs } from './use-latest.ts';

const minuteMs = 60_000;
/** By the value in the address. */
const ranges = new Map([
  ['15m', 15 * minuteMs],
  ['', 60 * minuteMs],
  ['6h', 360 * minuteMs],
  ['24h', 1440 * minuteMs],
]);

interface GraphsProps {
  readonly kind: 'refs' | 'nodeRefs';
  readonly id: string;
  /** The present reservation, drawn as a dashed line. For a service, that of one task. */
  readonly reserved?: Pick<Resources, 'cpuNano' | 'memoryBytes'> | undefined;
  readonly marks?: readonly Mark[];
}

type Graph = Omit<ChartProps, 'times' | 'marks'>;

const plainText = (value: number): string => String(Number(value.toFixed(value < 10 ? 2 : 0)));

function graphsOf(history: GetUsageHistoryResponse, { kind, reserved }: GraphsProps): Graph[] {
  const [one] = history.series;
  if (one === undefined) return [];
  const isService = kind === 'refs' && one.tasks.length > 0;
  const resource = (column: readonly number[], factor: number, amount = 0): Line[] => {
    const used: Line = { label: 'used', tone: 'busy', values: withGaps(column, factor) };
    const values = isService ? withGaps(one.tasks, amount) : column.map(() => amount);
    return [used, { label: 'reserved', tone: 'idle', values, isReference: true }];
  };
  const graphs: Graph[] = [
    { title: 'CPU', format: cpuText, lines: resource(one.cpus, 1e9, reserved?.cpuNano) },
    {
      title: 'Memory',
      format: memoryText,
      scale: 'bytes',
      lines: resource(one.memoryBytes, 1, reserved?.memoryBytes),
    },
    {
      title: 'Requests',
      format: (value) => `${plainText(value)}/s`,
      lines: [
        { label: 'all', tone: 'busy', values: withGaps(one.requestsPerSecond) },
        { label: 'failed', tone: 'bad', values: withGaps(one.errorsPerSecond) },
      ],
    },
    {
      title: 'Latency',
      format: (value) => `${plainText(value)} ms`,
      lines: [{ label: 'mean', tone: 'busy', values: withGaps(one.latencyMs) }],
    },
    {
      title: 'Tasks',
      format: plainText,
      scale: 'count',
      lines: [{ label: 'running', tone: 'busy', values: withGaps(one.tasks) }],
    },
  ];
  // A line that is 0 throughout says nothing, and a graph needs its first line.
  const hasValues = (line: Line | undefined): boolean => line?.values.some(Boolean) === true;
  const cut = (line: Line): Line => ({ ...line, values: line.values.slice(firstStep(history)) });
  return graphs
    .filter(({ lines }) => hasValues(lines[0]))
    .map((graph) => ({ ...graph, lines: graph.lines.filter(hasValues).map(cut) }));
}

export function Graphs(props: GraphsProps): JSX.Element {
  const durationMs = ranges.get(query('range')) ?? 60 * minuteMs;
  const read = async (signal: AbortSignal) => {
    const request = { [props.kind]: [props.id], durationMs };
    const [history, { Chart }] = await Promise.all([
      call(ControlService.getUsageHistory, request, { signal }),
      import('./chart.tsx'),
    ]);
    return { history, times: timesOf(history).slice(firstStep(history)), Chart };
  };
  const usage = useQuery(read, [props.id, durationMs], { everyMs: samplePeriodMs });
  const silent = Object.keys(usage.data?.history.errors ?? {});
  const options = [...ranges.keys()].map((value) => [value, value || '1h'] as const);
  return (
    <Section
      title="Usage"
      note={
        silent.length > 0 &&
        `without ${silent.length > 3 ? counted(silent.length, 'node') : silent.join(', ')}, which did not answer`
      }
      actions={<Choice label="Time range" name="range" options={options} />}
    >
      <Loaded query={usage}>
        {({ history, times, Chart }) => {
          const graphs = graphsOf(history, props);
          if (graphs.length === 0)
            return (
              <p class="card padded muted">
                {silent.length > 0
                  ? 'Each node keeps its own samples, so they are missing until it is back.'
                  : 'Nothing has run in this time, or the first sample is still to come: nodes take one every 10 seconds.'}
              </p>
            );
          return (
            <div class="charts">
              {graphs.map((graph) => (
                <Chart key={graph.title} {...graph} times={times} marks={props.marks ?? []} />
              ))}
            </div>
          );
        }}
      </Loaded>
    </Section>
  );
}
