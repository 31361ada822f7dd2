/** How full a volume is and the state of its other copies, for the list and for the volume's own page. */
import type { JSX } from 'preact';
import { wantsTwoCopies } from '#proto';
import type { Volume } from '#proto';
import { usageOf } from '#spec/volume-text';
import type { VolumeContext } from '#spec/volume-troubles';
import { live } from '../../api/index.ts';
import { memoryText, percentText } from '../../model/format.ts';
import { fillTone, secondCopyState, standbyState } from '../../model/inventory.ts';
import { NotedStatus } from '../../ui/list.tsx';
import { Bar } from '../../ui/meters.tsx';
import { nowMs } from '../../ui/text.tsx';

interface Props {
  readonly volume: Volume;
}

export const contextAt = (atMs: number): VolumeContext => ({
  nowMs: atMs,
  node: (id) => live.nodes.value.get(id),
});

export function Fill({ volume }: Props): JSX.Element {
  const node = live.nodes.value.get(volume.nodeId);
  const usage = usageOf(volume, node);
  if (usage === undefined) return <span class="muted">No limit</span>;
  const { sizeBytes, usedBytes } = usage;
  if (usedBytes === undefined) return <>{memoryText(sizeBytes)}</>;
  return (
    <span class="fill">
      <span>
        {memoryText(usedBytes)} of {memoryText(sizeBytes)}{' '}
        <span class="muted">{percentText(usedBytes, sizeBytes)}</span>
      </span>
      <Bar part={usedBytes} whole={sizeBytes} tone={fillTone(volume, node)} />
    </span>
  );
}

export function Standby({ volume }: Props): JSX.Element {
  const state = standbyState(volume, contextAt(nowMs.value));
  return state === undefined ? <span class="muted">–</span> : <NotedStatus {...state} />;
}

export function SecondCopy({ volume }: Props): JSX.Element {
  const state = secondCopyState(volume, contextAt(nowMs.value));
  return state === undefined ? <span class="muted">–</span> : <NotedStatus {...state} />;
}

/** The list has one column for both kinds, since few volumes have both. */
export function OtherCopy({ volume }: Props): JSX.Element {
  return wantsTwoCopies(volume) ? <SecondCopy volume={volume} /> : <Standby volume={volume} />;
}
