/** What can be done to a stack: a button for each, with its dialog. */
import type { JSX } from 'preact';
import { ControlService, RollbackStackRequest, StackRunState } from '#proto';
import type { Stack } from '#proto';
import { call, can } from '../../api/index.ts';
import { changedMeanwhile, reopenAdvice } from '../../model/edits.ts';
import { tsctl } from '../../model/format.ts';
import { Action, ActionDialog } from '../../ui/action.tsx';
import { PlannedRollBack } from '../services/roll-back.tsx';

/** `revision`: the one to restore; without it, the last deployment is undone. */
export function RollBackStack({
  stack,
  revision,
}: {
  readonly stack: Stack;
  readonly revision?: number;
}): JSX.Element {
  const rollbackStack = RollbackStackRequest.create({ ref: stack.name, toRevision: revision ?? 0 });
  return (
    <Action
      label={revision === undefined ? 'Roll back' : `Roll back to ${revision}`}
      icon="undo"
      {...(revision !== undefined && { look: 'quiet' })}
      verdict={can('stack', 'rollback', stack.name)}
      dialog={
        <PlannedRollBack
          noun="stack"
          name={stack.name}
          revision={revision}
          request={async () => ({ kind: 'rollbackStack', rollbackStack })}
        />
      }
    />
  );
}

const changes = {
  start: {
    label: 'Start',
    icon: 'play',
    done: 'starting',
    text: 'Its services start in the order of their dependencies.',
  },
  stop: {
    label: 'Stop',
    icon: 'stop',
    done: 'stopping',
    text: 'All its services stop, dependents first. Their specs and volumes stay.',
  },
  restart: {
    label: 'Restart',
    icon: 'restart',
    done: 'restarting',
    text: 'All its services stop, and then start again. The stack is down in between.',
  },
} as const;

const isStopped = (stack: Stack | undefined): boolean =>
  stack?.runStatus?.state === StackRunState.STOPPED ||
  stack?.runStatus?.state === StackRunState.STOPPING;

function RunAction({
  name,
  verb,
}: {
  readonly name: string;
  readonly verb: keyof typeof changes;
}): JSX.Element {
  const { label, icon, done, text } = changes[verb];
  const run = async (): Promise<string> => {
    // A restart would start it again.
    if (verb === 'restart' && isStopped((await call(ControlService.getStack, { ref: name })).stack))
      throw changedMeanwhile(`somebody has stopped ${name} in the meantime`, reopenAdvice);
    if (verb === 'start') await call(ControlService.startStack, { ref: name });
    else await call(ControlService.stopStack, { ref: name, isRestart: verb === 'restart' });
    return `${name} is ${done}.`;
  };
  const dialog = (
    <ActionDialog
      title={`${label} ${name}`}
      command={tsctl('stack', verb, name)}
      confirm={label}
      isDanger={verb !== 'start'}
      run={run}
    >
      <p>{text}</p>
    </ActionDialog>
  );
  return (
    <Action
      label={label}
      icon={icon}
      verdict={can('stack', verb === 'start' ? 'start' : 'stop', name)}
      dialog={dialog}
    />
  );
}

export function RunActions({ stack }: { readonly stack: Stack }): JSX.Element {
  const { name } = stack;
  if (isStopped(stack)) return <RunAction name={name} verb="start" />;
  return (
    <>
      <RunAction name={name} verb="restart" />
      <RunAction name={name} verb="stop" />
    </>
  );
}
