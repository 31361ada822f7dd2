/** Amounts as bars and tiles. Each repeats in text what it draws. */
import type { JSX } from 'preact';
import { percentText } from '../model/format.ts';
import type { Tone } from '../model/tone.ts';
import type { Load } from '../model/usage.ts';

/** Above this share, a resource is nearly exhausted. */
const tightShare = 0.9;

export function Bar(props: {
  readonly part: number;
  readonly whole: number;
  readonly tone: Tone;
}): JSX.Element {
  const share = props.whole === 0 ? 0 : Math.min(1, props.part / props.whole);
  return (
    <span class={`bar tone-${props.tone}`}>
      <i style={{ width: `${100 * share}%` }} />
    </span>
  );
}

/** Used above reserved. `format` puts the amounts in the tooltip. */
export function Meter(props: {
  readonly load: Load;
  readonly format: (amount: number) => string;
}): JSX.Element {
  const { capacity, reserved, used } = props.load;
  const line = (word: string, amount: number | undefined, tone: Tone): JSX.Element => (
    <span
      title={
        amount === undefined
          ? 'No sample'
          : `${props.format(amount)} of ${props.format(capacity)} ${word}`
      }
    >
      <Bar
        part={amount ?? 0}
        whole={capacity}
        tone={(amount ?? 0) > tightShare * capacity ? 'warn' : tone}
      />
      <b>{amount === undefined ? '–' : percentText(amount, capacity)}</b> <span>{word}</span>
    </span>
  );
  return (
    <span class="meter">
      {line('used', used, 'busy')}
      {line('reserved', reserved, 'idle')}
    </span>
  );
}

const ticksMax = 8;

/** "2/3" with a tick for each task: filled if it runs. */
export function Replicas(props: {
  readonly running: number;
  readonly desired: number;
  readonly tone: Tone;
}): JSX.Element {
  const { running, desired } = props;
  const ticks = Math.min(desired, ticksMax);
  const filled = desired === 0 ? 0 : Math.floor((ticks * Math.min(running, desired)) / desired);
  return (
    <span class={`replicas tone-${props.tone}`}>
      <span>
        {running}/{desired}
      </span>
      {Array.from({ length: ticks }, (_, at) => (
        <i class={at < filled ? 'is-running' : ''} />
      ))}
    </span>
  );
}
