/** An update that is under way or waits, with what can be done about it. */
import type { JSX } from 'preact';
import { canaryText } from '#spec/service/canary-text';
import type { ServiceRow } from '../../model/cluster.ts';
import { sentence } from '../../model/format.ts';
import { imageOf } from '../../model/objects.ts';
import { paths } from '../../model/paths.ts';
import { updatedCount } from '../../model/slots.ts';
import { rolloutOf, rolloutStates } from '../../model/states.ts';
import { Bar } from '../../ui/meters.tsx';
import { Status } from '../../ui/status.tsx';
import { Message, Time } from '../../ui/text.tsx';
import { Pause, Promote, Resume, RollBack } from './actions.tsx';

export function Rollout({
  row,
  hasName,
}: {
  readonly row: ServiceRow;
  readonly hasName?: boolean;
}): JSX.Element | null {
  const { name, service, summary } = row;
  const rollout = rolloutOf(service);
  if (rollout === undefined) return null;
  const state = rolloutStates[rollout];
  const { message = '', startedAtMs = 0, canaryCounts } = service.updateStatus ?? {};
  const [done, desired] = [updatedCount(summary), summary?.desired ?? 0];
  const author = service.revision?.author ?? '';
  const note =
    rollout === 'canary'
      ? canaryCounts && sentence(canaryText(canaryCounts))
      : rollout !== 'updating' && message;
  return (
    <div class="rollout">
      <div>
        <div class="row">
          {hasName === true ? (
            <>
              <a class="name" href={paths.service(name)}>
                {name}
              </a>
              <Status {...state} isBadge />
            </>
          ) : (
            <strong>{rollout.startsWith('roll') ? 'Rollback' : 'Rollout'}</strong>
          )}
        </div>
        <div class="muted small prose">
          to {imageOf(service)} · began <Time atMs={startedAtMs} />
          {author !== '' && ` by ${author}`}
        </div>
      </div>
      <div class="small muted">
        {done} of {desired} tasks
        <Bar part={done} whole={desired} tone={state.tone} />
      </div>
      <div class="row">
        {rollout === 'updating' && <Pause service={service} />}
        {(rollout === 'paused' || rollout === 'rollback-paused') && <Resume service={service} />}
        {!rollout.startsWith('roll') && <RollBack service={service} />}
        {rollout === 'canary' && <Promote service={service} />}
      </div>
      {note && (
        <p class="muted">
          <Message text={note} />
        </p>
      )}
    </div>
  );
}
