/** What can be done to a service: a button for each, with its dialog. */
import type { JSX } from 'preact';
import { changeService } from '#client/updates';
import type { ServiceChange } from '#client/updates';
import { ControlService, replicasOf } from '#proto';
import type { AutoscaleSpec, Service } from '#proto';
import { limits } from '#spec/limits';
import { editTask } from '#spec/service/edit';
import { call, can, connection, live } from '../../api/index.ts';
import { changedMeanwhile, rangeText, rangedSpec } from '../../model/edits.ts';
import { reopenAdvice, scaledSpec } from '../../model/edits.ts';
import { counted, tsctl } from '../../model/format.ts';
import { nameOf, stackOf } from '../../model/objects.ts';
import { Action, ActionDialog } from '../../ui/action.tsx';
import { toast } from '../../ui/dialog.tsx';
import { Icon } from '../../ui/icon.tsx';
import { Notice } from '../../ui/status.tsx';
import { useField } from '../../ui/use-field.ts';
import { RollBackDialog } from './roll-back.tsx';

const { replicasMax } = limits;

interface Props {
  readonly service: Service;
}

async function change({ id }: Service, edit: ServiceChange, done: string): Promise<string> {
  await changeService((warning) => toast('warn', warning), connection, id, edit);
  return done;
}

/** An update that has replaced the one which the user has seen must not be let through in its place. */
async function resume(seen: Service, isPromotion: boolean): Promise<void> {
  const { service } = await call(ControlService.getService, { ref: seen.id });
  if (service?.revision?.number !== seen.revision?.number)
    throw changedMeanwhile(`${nameOf(seen)} has been updated again`, reopenAdvice);
  await call(ControlService.resumeUpdate, { ref: seen.id, isPromotion });
}

function CountDialog({ service }: Props): JSX.Element {
  const [name, current] = [nameOf(service), replicasOf(service)];
  const { value: text, set: setText, isReset } = useField(String(current));
  const isValid = /^\d+$/.test(text) && Number(text) <= replicasMax;
  const count = isValid ? Number(text) : current;
  const step = (by: 1 | -1): JSX.Element => (
    <button
      type="button"
      class="button"
      aria-label={by > 0 ? 'One more' : 'One fewer'}
      onClick={() => setText(String(Math.max(0, count + by)))}
    >
      <Icon name={by > 0 ? 'plus' : 'minus'} />
    </button>
  );
  const effect =
    count === current
      ? `It has ${counted(current, 'replica')} now.`
      : `${counted(Math.abs(count - current), 'task')} will ${count > current ? 'start' : 'stop'}.`;
  return (
    <ActionDialog
      title={`Scale ${name}`}
      command={tsctl('service', 'scale', `${name}=${count}`)}
      confirm="Scale"
      isDanger={count === 0 && current > 0}
      isBlocked={!isValid}
      run={() =>
        change(
          service,
          (spec, present) => scaledSpec(spec, present, current, count),
          `${name} is scaled to ${count}.`,
        )
      }
    >
      {isReset && <Notice tone="warn">Somebody has scaled it to {current} in the meantime.</Notice>}
      <div class="row">
        <input
          class="count-input"
          type="number"
          aria-label="Replicas"
          min={0}
          max={replicasMax}
          required
          value={text}
          onInput={(event) => setText(event.currentTarget.value)}
        />
        {step(-1)}
        {step(1)}
        <span class="muted" role="status">
          {isValid ? effect : `Enter a whole number from 0 to ${replicasMax}.`}
        </span>
      </div>
    </ActionDialog>
  );
}

/** The cluster chooses the count of an autoscaled service, so only its range can be set. */
function RangeDialog({ service, range }: Props & { readonly range: AutoscaleSpec }): JSX.Element {
  const name = nameOf(service);
  const ends = { min: useField(String(range.min)), max: useField(String(range.max)) };
  const texts = { min: ends.min.value, max: ends.max.value };
  const text = rangeText(range, texts);
  const edit: ServiceChange = (spec) => rangedSpec(spec, range, texts);
  const field = (key: 'min' | 'max', label: string): JSX.Element => (
    <label class="field">
      <span>{label}</span>
      <input
        class="count-input"
        type="number"
        min={key === 'min' ? 0 : 1}
        max={replicasMax}
        required
        value={texts[key]}
        onInput={(event) => ends[key].set(event.currentTarget.value)}
      />
    </label>
  );
  return (
    <ActionDialog
      title={`Scale ${name}`}
      command={tsctl(
        'service',
        'update',
        '--autoscale',
        text || `min=${range.min},max=${range.max}`,
        name,
      )}
      confirm="Scale"
      isBlocked={text === ''}
      run={() => change(service, edit, `The range of ${name} was changed.`)}
    >
      {(ends.min.isReset || ends.max.isReset) && (
        <Notice tone="warn">Somebody has changed the range in the meantime.</Notice>
      )}
      <p>It scales by itself, and has {counted(replicasOf(service), 'replica')} now.</p>
      <div class="row">
        {field('min', 'At least')}
        {field('max', 'At most')}
      </div>
    </ActionDialog>
  );
}

/** It follows the service while it is open. */
function ScaleDialog(props: Props): JSX.Element {
  const service = live.services.value.get(props.service.id) ?? props.service;
  const range = service.spec?.autoscale;
  if (range === undefined) return <CountDialog service={service} />;
  return <RangeDialog service={service} range={range} />;
}

export function Scale({ service }: Props): JSX.Element {
  const { mode } = service.spec ?? {};
  return (
    <Action
      label="Scale"
      icon="scale"
      verdict={can('service', 'scale', stackOf(service))}
      obstacle={
        mode?.kind === 'global' ? 'A global service runs one task on every node.' : undefined
      }
      dialog={<ScaleDialog service={service} />}
    />
  );
}

export function Restart({ service }: Props): JSX.Element {
  const name = nameOf(service);
  const { parallelism = 1 } = service.spec?.update ?? {};
  const restart: ServiceChange = (spec) =>
    editTask(spec, (task) => ({ ...task, forceUpdate: task.forceUpdate + 1 }));
  const dialog = (
    <ActionDialog
      title={`Restart ${name}`}
      command={tsctl('service', 'update', '--force', name)}
      confirm="Restart"
      run={() => change(service, restart, `${name} is restarting.`)}
    >
      <p>
        Every task is replaced by a new one with the same spec,{' '}
        {parallelism === 0 ? 'all at once' : `${parallelism} at a time`}.
      </p>
    </ActionDialog>
  );
  return (
    <Action
      label="Restart"
      icon="restart"
      verdict={can('service', 'restart', stackOf(service))}
      obstacle={service.isStopped ? 'Its stack is stopped.' : undefined}
      dialog={dialog}
    />
  );
}

/** `revision`: the one to restore; without it, the last change is undone. */
export function RollBack({
  service,
  revision,
}: Props & { readonly revision?: number }): JSX.Element {
  return (
    <Action
      label={revision === undefined ? 'Roll back' : `Roll back to ${revision}`}
      icon="undo"
      verdict={can('service', 'update', stackOf(service))}
      dialog={<RollBackDialog service={service} revision={revision} />}
    />
  );
}

export function Promote({ service }: Props): JSX.Element {
  const name = nameOf(service);
  const run = async (): Promise<string> => {
    await resume(service, true);
    return `${name} is promoted.`;
  };
  const dialog = (
    <ActionDialog
      title={`Promote ${name}`}
      command={tsctl('service', 'promote', name)}
      confirm="Promote"
      run={run}
    >
      <p>The remaining tasks get the spec that the canary runs.</p>
    </ActionDialog>
  );
  return (
    <Action
      label="Promote"
      icon="check"
      look="primary"
      verdict={can('service', 'resume', stackOf(service))}
      dialog={dialog}
    />
  );
}

export function Pause({ service }: Props): JSX.Element {
  const name = nameOf(service);
  const run = async (): Promise<string> => {
    await call(ControlService.pauseUpdate, { ref: service.id });
    return `The update of ${name} is paused.`;
  };
  const dialog = (
    <ActionDialog
      title={`Pause the update of ${name}`}
      command={tsctl('service', 'update', '--pause', name)}
      confirm="Pause"
      run={run}
    >
      <p>No further tasks are replaced until you resume the update or roll it back.</p>
    </ActionDialog>
  );
  return (
    <Action
      label="Pause"
      icon="pause"
      verdict={can('service', 'pause', stackOf(service))}
      dialog={dialog}
    />
  );
}

export function Resume({ service }: Props): JSX.Element {
  const name = nameOf(service);
  const run = async (): Promise<string> => {
    await resume(service, false);
    return `The update of ${name} continues.`;
  };
  const dialog = (
    <ActionDialog
      title={`Resume the update of ${name}`}
      command={tsctl('service', 'update', '--resume', name)}
      confirm="Resume"
      run={run}
    >
      <p>
        The remaining tasks are replaced. Tasks that have failed so far no longer count against the
        update.
      </p>
    </ActionDialog>
  );
  return (
    <Action
      label="Resume"
      icon="play"
      verdict={can('service', 'resume', stackOf(service))}
      dialog={dialog}
    />
  );
}

/** Starts a run of a job. */
export function Trigger({ service, look }: Props & { readonly look?: 'quiet' }): JSX.Element {
  const name = nameOf(service);
  const run = async (): Promise<string> => {
    const ref = service.id;
    const { service: present } = await call(ControlService.getService, { ref });
    const number = (present?.jobStatus?.lastRun ?? 0) + 1;
    await call(ControlService.triggerService, { ref, run: number });
    return `Run ${number} of ${name} has started.`;
  };
  const dialog = (
    <ActionDialog
      title={`Run ${name} now`}
      command={tsctl('service', 'trigger', name)}
      confirm="Run"
      run={run}
    >
      <p>The job runs once with its current spec.</p>
    </ActionDialog>
  );
  return (
    <Action
      label="Run now"
      icon="play"
      {...(look && { look })}
      verdict={can('service', 'trigger', stackOf(service))}
      dialog={dialog}
    />
  );
}
