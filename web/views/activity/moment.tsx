import type { JSX } from 'preact';
import { localText } from '../../model/time-range.ts';

/** A time to the second, with its date unless that is today: lists of what happened are read against other clocks. */
export function Moment({ atMs }: { readonly atMs: number }): JSX.Element {
  const [date, time = ''] = localText(atMs).split('T');
  const isToday = localText(Date.now()).startsWith(`${date}T`);
  return (
    <time
      class="muted nowrap"
      dateTime={new Date(atMs).toISOString()}
      title={String(new Date(atMs))}
    >
      {!isToday && `${date} `}
      {time.slice(0, 8)}
    </time>
  );
}
