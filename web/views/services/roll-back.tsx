/** The dialogs that roll back a service or a stack. They show the plan, and apply exactly that. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { updateRequest } from '#client/updates';
import { hasCode, withoutRemedy } from '#lib';
import { ControlService, PlannedTaskKind, StackChangeKind } from '#proto';
import type { ChangePlan, PlannedChange, Service } from '#proto';
import { call, connection, useQuery } from '../../api/index.ts';
import { counted, sentence, tsctl } from '../../model/format.ts';
import { nameOf } from '../../model/objects.ts';
import { ActionDialog } from '../../ui/action.tsx';
import { FieldChanges } from '../../ui/field-changes.tsx';
import { Loading } from '../../ui/states.tsx';
import { Notice } from '../../ui/status.tsx';
import { Message } from '../../ui/text.tsx';

const verbs = {
  [PlannedTaskKind.REPLACED]: 'be replaced',
  [PlannedTaskKind.STARTED]: 'start',
  [PlannedTaskKind.STOPPED]: 'stop',
};

function tasksText({ tasks, taskCount }: ChangePlan): string {
  if (taskCount > tasks.length) return `${counted(taskCount, 'task')} will start or stop.`;
  const parts = Array.from(
    Map.groupBy(tasks, ({ kind }) => kind),
    ([kind, own]) => `${counted(own.length, 'task')} will ${verbs[kind]}.`,
  );
  return parts.join(' ') || 'No task starts or stops.';
}

function Preview({ plan }: { readonly plan: ChangePlan }): JSX.Element {
  const waits = plan.waits.map(
    ({ serviceName, count, reason }) =>
      `${counted(count, 'task')} of ${serviceName} would wait: ${reason}`,
  );
  return (
    <>
      {plan.objects.map(({ kind, type, name, fields }) => (
        <div class="column">
          <p>
            <span class="muted">{type}</span> <strong>{name}</strong>
            {kind === StackChangeKind.CREATED && ' is created'}
            {kind === StackChangeKind.REMOVED && ' is removed'}
          </p>
          {kind === StackChangeKind.UPDATED && <FieldChanges fields={fields} />}
        </div>
      ))}
      <p>{tasksText(plan)}</p>
      {[...plan.warnings, ...waits].map((text) => (
        <Notice tone="warn">
          <Message text={text} />
        </Notice>
      ))}
    </>
  );
}

interface PlannedProps {
  readonly noun: 'service' | 'stack';
  readonly name: string;
  readonly revision: number | undefined;
  readonly request: () => Promise<PlannedChange['request']>;
}

export function PlannedRollBack({ noun, name, revision, request }: PlannedProps): JSX.Element {
  const read = async () =>
    call(ControlService.planChanges, { change: { request: await request() }, isKept: true });
  const [attempt, setAttempt] = useState(0);
  const { data, error } = useQuery(read, [attempt]);
  const run = async (): Promise<string> => {
    try {
      await call(ControlService.applyPlan, { sealed: data?.sealed ?? new Uint8Array() });
    } catch (refusal) {
      // Only a plan that no longer fits is replaced: after an unknown outcome, a new one could undo the rollback.
      if (!hasCode(refusal, 'STALE_VERSION')) throw refusal;
      setAttempt(attempt + 1);
      const why = sentence(withoutRemedy(refusal));
      throw new Error(`${why} The plan above is a new one: check it before you confirm again.`, {
        cause: refusal,
      });
    }
    return `${name} is rolling back.`;
  };
  return (
    <ActionDialog
      title={
        revision === undefined ? `Roll back ${name}` : `Roll back ${name} to revision ${revision}`
      }
      command={tsctl(noun, 'rollback', name, ...(revision === undefined ? [] : ['--to', revision]))}
      confirm="Roll back"
      isBlocked={data === undefined || error !== undefined}
      isWide
      run={run}
    >
      {error !== undefined ? (
        <Notice tone="warn" title="It cannot be rolled back">
          <Message text={error.message} />
        </Notice>
      ) : data?.plan === undefined ? (
        <Loading lines={2} />
      ) : (
        <Preview plan={data.plan} />
      )}
    </ActionDialog>
  );
}

export function RollBackDialog({
  service,
  revision,
}: {
  readonly service: Service;
  readonly revision: number | undefined;
}): JSX.Element {
  const target = revision === undefined ? 'rollback' : { toRevision: revision };
  const request: PlannedProps['request'] = async () => ({
    kind: 'updateService',
    updateService: await updateRequest(connection, service.id, () => target),
  });
  return (
    <PlannedRollBack noun="service" name={nameOf(service)} revision={revision} request={request} />
  );
}
