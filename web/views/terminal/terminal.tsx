/** A shell in a running task. */
import type { Terminal } from '@xterm/xterm';
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { hasCode, messageOf } from '#lib';
import { ControlService } from '#proto';
import type { Task } from '#proto';
import { splitWords } from '#spec/service/syntax/shell-words';
import { call, can, useQuery } from '../../api/index.ts';
import { tsctl } from '../../model/format.ts';
import { paths } from '../../model/paths.ts';
import type { Params } from '../../model/paths.ts';
import type { State } from '../../model/tone.ts';
import { Allowed } from '../../ui/allowed.tsx';
import { NodeLink } from '../../ui/links.tsx';
import { Page } from '../../ui/page.tsx';
import { hasStarted } from '../../model/states.ts';
import { Empty, Loaded, Missing } from '../../ui/states.tsx';
import { Notice, Status } from '../../ui/status.tsx';
import { Command, Message } from '../../ui/text.tsx';
import { stackOfTask, taskTitle } from '../tasks/task-table.tsx';
import { runInTerminal } from './session.ts';
import type { Program, TerminalWindow } from './session.ts';

const connecting: State = { tone: 'busy', text: 'Connecting' };
const connected: State = { tone: 'ok', text: 'Connected' };

/** The command is never taken from the address: a link must not be able to run one. */
function Shell({ task }: { readonly task: Task }): JSX.Element {
  const [terminal, setTerminal] = useState<Terminal>();
  const [program, setProgram] = useState<Program>({
    taskId: task.id,
    containerName: '',
    args: ['sh'],
  });
  const [state, setState] = useState<State & { readonly error?: string }>(connecting);
  const fail = (error: unknown): void =>
    setState({ tone: 'bad', text: 'Disconnected', error: messageOf(error) });

  useEffect(() => {
    if (terminal === undefined) return undefined;
    const done = new AbortController();
    setState(connecting);
    terminal.reset();
    terminal.focus();
    runInTerminal(terminal, program, () => setState(connected), done.signal).then(
      (code) => done.signal.aborted || setState({ tone: 'idle', text: `Exited with ${code}` }),
      (error: unknown) => done.signal.aborted || fail(error),
    );
    return () => done.abort();
  }, [terminal, program]);

  const start = (form: HTMLFormElement): void => {
    const field = (name: string): string => (new FormData(form).get(name) as string | null) ?? '';
    try {
      const args = splitWords('command', field('command'));
      setProgram({ taskId: task.id, containerName: field('container'), args });
    } catch (error) {
      setState({ ...state, error: messageOf(error) });
    }
  };
  const containers = task.spec?.containers ?? [];
  const container = program.containerName === '' ? [] : ['--container', program.containerName];
  return (
    <div class="log-view">
      <form
        class="row toolbar"
        onSubmit={(event) => {
          event.preventDefault();
          start(event.currentTarget);
        }}
      >
        {containers.length > 1 && (
          <select name="container" aria-label="Container">
            {containers.map(({ name }) => (
              <option>{name}</option>
            ))}
          </select>
        )}
        <input
          name="command"
          class="mono"
          aria-label="Command"
          defaultValue="sh"
          required
          spellcheck={false}
          autocapitalize="off"
        />
        <button type="submit" class="button">
          New session
        </button>
        <span class="muted small push wide-only">
          The program stops when you leave. <kbd>Shift</kbd> <kbd>Tab</kbd> moves the focus out.
        </span>
      </form>
      {state.error !== undefined && (
        <div role="alert">
          <Notice tone="bad">
            <Message text={state.error} />
          </Notice>
        </div>
      )}
      <div class="card panel" aria-busy={state === connecting}>
        <iframe
          class="terminal-frame"
          title="Terminal"
          src="/terminal"
          onLoad={({ currentTarget }) => {
            const found = (currentTarget.contentWindow as TerminalWindow | null)?.terminal;
            if (found === undefined) fail('The terminal could not be loaded: reload the page.');
            setTerminal(found);
          }}
        />
        <div class="panel-bar small">
          <span role="status">
            <Status tone={state.tone} text={state.text} />
          </span>
          <div class="push wide-only">
            <Command text={tsctl('exec', '-it', ...container, task.id, ...program.args)} />
          </div>
        </div>
      </div>
    </div>
  );
}

function TerminalPage({ task }: { readonly task: Task }): JSX.Element {
  // A session that has begun stays on the page when its task ends.
  const [isRunning] = useState(hasStarted(task));
  const crumbs = [
    { label: task.serviceName, href: paths.service(task.serviceName) },
    { label: taskTitle(task), href: paths.task(task.id) },
  ];
  const place = (
    <span class="muted">
      in {taskTitle(task)} on <NodeLink id={task.nodeId} />
    </span>
  );
  return (
    <Page title="Terminal" crumbs={crumbs} status={place} isFull>
      <Allowed verdict={can('task', 'exec', stackOfTask(task))}>
        {isRunning ? (
          <Shell task={task} />
        ) : (
          <Empty icon="terminal" title="This task is not running">
            <a class="button" href={paths.service(task.serviceName)}>
              Choose another task of {task.serviceName}
            </a>
          </Empty>
        )}
      </Allowed>
    </Page>
  );
}

export function View({ id = '' }: Params): JSX.Element {
  const found = useQuery(async () => (await call(ControlService.getTask, { ref: id })).task, [id]);
  if (found.data !== undefined) return <TerminalPage task={found.data} />;
  if (hasCode(found.error, 'NOT_FOUND')) return <Missing kind="task" name={id} />;
  return (
    <Page title="Terminal">
      <Loaded query={found}>{() => null}</Loaded>
    </Page>
  );
}
