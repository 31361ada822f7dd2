/** Chooses the period of a view: the parameters `since` and `until` of its address. */
import type { JSX } from 'preact';
import { instantOf, isoText, localText } from '../model/time-range.ts';
import type { TimeRange } from '../model/time-range.ts';
import { query, setQuery } from './location.ts';

export const timeRange = (): TimeRange => ({ since: query('since'), until: query('until') });

const presets = {
  '15m': 'Last 15 minutes',
  '1h': 'Last hour',
  '6h': 'Last 6 hours',
  '1d': 'Last 24 hours',
  '7d': 'Last 7 days',
};

function Instant(props: { readonly label: string; readonly name: string }): JSX.Element {
  const atMs = instantOf(query(props.name), Date.now());
  return (
    <input
      type="datetime-local"
      aria-label={props.label}
      defaultValue={atMs === 0 ? '' : localText(atMs).slice(0, 16)}
      onChange={({ currentTarget: { value } }) => {
        const chosenMs = Date.parse(value);
        setQuery({ [props.name]: chosenMs > 0 ? isoText(chosenMs) : '' });
      }}
    />
  );
}

/** `standard`: what the view shows without a period. */
export function RangeChoice({ standard }: { readonly standard: string }): JSX.Element {
  const { since, until } = timeRange();
  const isCustom = until !== '' || (since !== '' && !Object.hasOwn(presets, since));
  const choose = (value: string): void => {
    const minuteMs = Math.ceil(Date.now() / 60_000) * 60_000;
    const custom = { since: isoText(minuteMs - 3_600_000), until: isoText(minuteMs) };
    setQuery(value === 'custom' ? custom : { since: value, until: '' });
  };
  return (
    <>
      <select
        aria-label="Time range"
        value={isCustom ? 'custom' : since}
        onChange={(event) => choose(event.currentTarget.value)}
      >
        <option value="">{standard}</option>
        {Object.entries(presets).map(([value, label]) => (
          <option value={value}>{label}</option>
        ))}
        <option value="custom">From … to …</option>
      </select>
      {isCustom && <Instant label="From" name="since" />}
      {isCustom && <Instant label="To" name="until" />}
    </>
  );
}
