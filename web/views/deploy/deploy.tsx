/** Deploys a Compose file: edit it, review its plan, apply exactly that plan, and watch it roll out. */
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { requireRouteSupport } from '#client/route-support';
import { requireContentSupport } from '#client/stack/deployed-stack';
import { UsageError, hasCode, messageOf } from '#lib';
import { ChangePlan, ControlService, DeployStackRequest } from '#proto';
import { withHiddenValues } from '#spec/plan/hidden-values';
import { valuesIn } from '#spec/plan/private-values';
import { call, can, connection } from '../../api/index.ts';
import { cautionsOf } from '../../model/cautions.ts';
import type { Caution } from '../../model/cautions.ts';
import { convertDraft } from '../../model/draft.ts';
import type { Conversion, Draft } from '../../model/draft.ts';
import { tsctl } from '../../model/format.ts';
import { paths } from '../../model/paths.ts';
import { ActionButton } from '../../ui/action.tsx';
import { Allowed } from '../../ui/allowed.tsx';
import { navigate, query } from '../../ui/location.ts';
import { Page } from '../../ui/page.tsx';
import { Notice } from '../../ui/status.tsx';
import { Command, Message } from '../../ui/text.tsx';
import { useSettled } from '../../ui/use-settled.ts';
import { Edit } from './edit.tsx';
import { Plan, isEmptyPlan } from './plan.tsx';
import { Progress } from './progress.tsx';

/** Planning resolves the digests of all images at their registries. */
const limits = { deadlineMs: 300_000 };

/** By stack. They can hold passwords, so they are never written to the browser's storage. */
const drafts = new Map<string, Draft>();

interface Planned {
  readonly name: string;
  readonly plan: ChangePlan;
  readonly cautions: readonly Caution[];
  readonly sealed: Uint8Array;
}

async function planOf(draft: Draft): Promise<Planned> {
  const { spec, findings, hidden, unset, guesses } = await convertDraft(draft, connection);
  const texts = findings.map(({ line, text }) => (line > 0 ? `Line ${line}: ${text}` : text));
  if (spec === undefined) throw new UsageError(texts[0] ?? '');
  if (spec.name === '') throw new UsageError('Enter a name for the stack.');
  await requireContentSupport(connection, spec);
  await requireRouteSupport(connection, spec.services);
  const { isPruning } = draft;
  const deployStack = DeployStackRequest.create({
    spec,
    isPruning,
    isImageUpdated: true,
    hiddenValues: valuesIn(spec, hidden),
  });
  const change = { request: { kind: 'deployStack', deployStack } } as const;
  const answer = await call(ControlService.planChanges, { change, isKept: true }, limits);
  const whole = answer.plan ?? ChangePlan.create();
  const plan = withHiddenValues(whole, [...hidden, ...answer.hiddenValues], {
    keepsVariables: true,
  });
  const cautions = cautionsOf(whole, { unset, guesses });
  const warnings = [...texts, ...plan.warnings];
  return { name: spec.name, plan: { ...plan, warnings }, cautions, sealed: answer.sealed };
}

/** The last result stays until the next one is there. Undefined for an empty file. */
function useConversion(draft: Draft): Conversion | undefined {
  const [conversion, setConversion] = useState<Conversion>();
  useEffect(() => {
    let isCurrent = true;
    if (draft.text.trim() === '') setConversion(undefined);
    else convertDraft(draft).then((next) => isCurrent && setConversion(next), reportError);
    return () => void (isCurrent = false);
  }, [draft]);
  return conversion;
}

function Steps({ current }: { readonly current: number }): JSX.Element {
  return (
    <ol class="steps wide-only" aria-label="Steps">
      {['Edit', 'Review the plan', 'Roll out'].map((label, at) => (
        <li aria-current={at === current ? 'step' : undefined}>{label}</li>
      ))}
    </ol>
  );
}

const titles = { planning: 'No plan could be made', applying: 'The plan was not applied' };
type Work = keyof typeof titles;

function Refusal({ work, error }: { readonly work: Work; readonly error: unknown }): JSX.Element {
  const isUncertain =
    work === 'applying' &&
    (['OUTCOME_UNKNOWN', 'DEADLINE_EXCEEDED', 'UNAVAILABLE'] as const).some((code) =>
      hasCode(error, code),
    );
  return (
    <div role="alert">
      <Notice
        tone={isUncertain ? 'warn' : 'bad'}
        title={isUncertain ? 'The plan may have been applied' : titles[work]}
      >
        <Message text={messageOf(error)} />
      </Notice>
    </div>
  );
}

function Prepare({ stack }: { readonly stack: string }): JSX.Element {
  const [draft, setDraft] = useState<Draft>(
    drafts.get(stack) ?? {
      name: stack,
      text: '',
      variables: '',
      files: new Map(),
      isPruning: false,
    },
  );
  useEffect(() => void drafts.set(stack, draft), [draft]);
  const conversion = useConversion(useSettled(draft));
  const [planned, setPlanned] = useState<Planned>();
  const [running, setRunning] = useState<Work>();
  const [failure, setFailure] = useState<{ readonly work: Work; readonly error: unknown }>();
  /** Undefined once the reader has left. */
  const current = useRef<Draft | undefined>(draft);
  current.current = draft;
  useEffect(() => () => (current.current = undefined), []);

  const perform = (work: Work, run: () => Promise<void>) => (): void => {
    if (running !== undefined) return;
    setRunning(work);
    setFailure(undefined);
    void run()
      .catch((error: unknown) => setFailure({ work, error }))
      .finally(() => setRunning(undefined));
  };
  const plan = perform('planning', async () => {
    const made = await planOf(draft);
    // The plan of a file that has been edited since must not be offered.
    if (current.current === draft) setPlanned(made);
  });
  const edit = (change: Partial<Draft>): void => {
    setDraft((old) => ({ ...old, ...change }));
    setPlanned(undefined);
    setFailure(undefined);
  };
  const name = planned?.name ?? (draft.name || conversion?.spec?.name || '');
  const apply = perform('applying', async () => {
    if (planned === undefined) return;
    const { answer } = await call(ControlService.applyPlan, { sealed: planned.sealed }, limits);
    drafts.delete(stack);
    drafts.set(name, draft);
    const revision = answer?.kind === 'deployStack' ? answer.deployStack.stack?.revision : 0;
    if (current.current !== undefined) navigate(`${paths.deploy(name)}&revision=${revision ?? 0}`);
  });

  const mayDeploy = can('stack', 'deploy');
  const planButton = (label: string): JSX.Element => (
    <ActionButton
      label={running === 'planning' ? 'Planning…' : label}
      look="primary"
      verdict={mayDeploy}
      obstacle={draft.text.trim() === '' ? 'Paste or open a Compose file first.' : undefined}
      onClick={plan}
    />
  );
  if (planned === undefined)
    return (
      <Page
        title="Deploy"
        status={<Steps current={0} />}
        actions={planButton('Show the plan')}
        isFull
      >
        {failure !== undefined && <Refusal {...failure} />}
        <Allowed verdict={mayDeploy}>
          <Edit draft={draft} conversion={conversion} onChange={edit} />
        </Allowed>
      </Page>
    );

  const back = (
    <button type="button" class="button" disabled={running === 'applying'} onClick={() => edit({})}>
      Back to the file
    </button>
  );
  const isSpent = failure !== undefined || running === 'planning';
  const flags = ['-c', 'compose.yaml', ...(draft.isPruning ? ['--prune'] : [])];
  // The button that applies is far from the one that has planned, so that a double click applies nothing unseen.
  return (
    <Page title={`Deploy ${name}`} status={<Steps current={1} />} actions={back}>
      <Plan plan={planned.plan} />
      <div class="card padded column">
        {planned.cautions.map(({ tone, title, text }) => (
          <Notice tone={tone} title={title}>
            <Message text={text} />
          </Notice>
        ))}
        {failure !== undefined && <Refusal {...failure} />}
        <div class="field">
          <span class="muted small">The same in a terminal</span>
          <Command text={tsctl('stack', 'deploy', ...flags, '--plan-out', 'plan.json', name)} />
          <Command text={tsctl('apply', 'plan.json')} />
        </div>
        <div class="row">
          <ActionButton
            label={running === 'applying' ? 'Applying…' : 'Apply this plan'}
            icon="deploy"
            look="primary"
            verdict={mayDeploy}
            obstacle={
              isSpent
                ? 'Plan again first.'
                : isEmptyPlan(planned.plan)
                  ? 'There is nothing to apply.'
                  : undefined
            }
            onClick={apply}
          />
          <span class="muted small">
            If the cluster has changed and the plan no longer fits, nothing is applied.
          </span>
          {isSpent && <span class="push">{planButton('Plan again')}</span>}
        </div>
      </div>
    </Page>
  );
}

export function View(): JSX.Element {
  const [stack, revision] = [query('stack'), Number(query('revision'))];
  if (stack === '' || !(revision > 0)) return <Prepare key={stack} stack={stack} />;
  const actions = (
    <>
      <a class="button" href={paths.deploy(stack)}>
        Edit the file
      </a>
      <a class="button is-primary" href={paths.stack(stack)}>
        Go to the stack
      </a>
    </>
  );
  return (
    <Page title={`Deploy ${stack}`} status={<Steps current={2} />} actions={actions}>
      <Progress name={stack} revision={revision} />
    </Page>
  );
}
