/** The first step of a deployment: the file, its variables, and what is wrong with them. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { Conversion, Draft, Finding } from '../../model/draft.ts';
import { counted } from '../../model/format.ts';
import { stacks } from '../../ui/cluster.ts';
import { Icon } from '../../ui/icon.tsx';
import { Status } from '../../ui/status.tsx';
import { Message } from '../../ui/text.tsx';
import { Editor } from './editor.tsx';
import { FileButton, NeededFiles } from './files.tsx';

const noFindings: readonly Finding[] = [];

function Findings(props: {
  readonly findings: readonly Finding[];
  readonly onChoose: (finding: Finding) => void;
}): JSX.Element {
  return (
    <ul class="findings" aria-label="Errors and warnings" tabIndex={0}>
      {props.findings.map((finding) => (
        <li class={finding.isError ? 'tone-bad' : 'tone-warn'}>
          <Icon name={finding.isError ? 'bad' : 'warn'} />
          <span class="visually-hidden">{finding.isError ? 'Error' : 'Warning'}</span>
          {finding.line > 0 && (
            <button type="button" onClick={() => props.onChoose({ ...finding })}>
              Line {finding.line}
            </button>
          )}
          <Message text={finding.text} />
        </li>
      ))}
    </ul>
  );
}

function Verdict({ conversion }: { readonly conversion: Conversion }): JSX.Element {
  const { spec, findings } = conversion;
  const errors = findings.filter(({ isError }) => isError).length;
  if (spec === undefined) return <Status tone="bad" text={counted(errors, 'error')} />;
  return <Status tone="ok" text={`Valid, ${counted(spec.services.length, 'service')}`} />;
}

export function Edit(props: {
  readonly draft: Draft;
  /** Undefined while the file is empty. */
  readonly conversion: Conversion | undefined;
  readonly onChange: (change: Partial<Draft>) => void;
}): JSX.Element {
  const { draft, conversion, onChange } = props;
  const [chosen, setChosen] = useState<Finding>();
  const { findings = noFindings, needs = [] } = conversion ?? {};
  const name = draft.name || conversion?.spec?.name;
  const existing = stacks.value.find((one) => one.name === name);
  return (
    <div class="deploy">
      <div class="card panel">
        <div class="panel-bar small">
          <code>compose.yaml</code>
          <span role="status">{conversion && <Verdict conversion={conversion} />}</span>
          <span class="push">
            <FileButton
              label="Open a file"
              onChoose={(file) =>
                file.kind === 'file' && onChange({ text: new TextDecoder().decode(file.data) })
              }
            />
          </span>
        </div>
        <Editor
          text={draft.text}
          findings={findings}
          chosen={chosen}
          onChange={(text) => onChange({ text })}
        />
        {findings.length > 0 && <Findings findings={findings} onChoose={setChosen} />}
      </div>
      <div class="card divided deploy-settings">
        <div class="column padded">
          <label class="field">
            <span>Stack name</span>
            <input
              value={draft.name}
              placeholder={name || 'For example: shop'}
              spellcheck={false}
              autocapitalize="off"
              onInput={(event) => onChange({ name: event.currentTarget.value.trim() })}
            />
          </label>
          {existing !== undefined && (
            <p class="muted small">
              This changes a stack of {counted(existing.services.length, 'service')}. The cluster
              does not keep Compose files, so paste or open the whole file.
            </p>
          )}
          <label class="row small">
            <input
              type="checkbox"
              checked={draft.isPruning}
              onChange={(event) => onChange({ isPruning: event.currentTarget.checked })}
            />
            Remove services that are not in the file
          </label>
        </div>
        <div class="column padded">
          <label class="field">
            <span>Variables</span>
            <textarea
              class="mono"
              rows={5}
              placeholder={'TAG=1.4.2\nDB_PASSWORD=…'}
              spellcheck={false}
              autocapitalize="off"
              autocomplete="off"
              value={draft.variables}
              onInput={(event) => onChange({ variables: event.currentTarget.value })}
            />
          </label>
          <p class="muted small">
            A browser cannot read your shell’s environment or <code>.env</code>. Enter the values
            for <code>{'${NAME}'}</code> here. They are forgotten when you close this tab.
          </p>
        </div>
        <div class="column padded">
          <div class="field">
            <span>Files</span>
            <p class="muted small">
              A browser cannot build images, and cannot read <code>env_file</code>, the files of
              secrets and configs, or mounted paths by itself.{' '}
              {needs.length === 0
                ? 'Any that the file names are listed here.'
                : 'Choose them here.'}
            </p>
          </div>
          {needs.length > 0 && (
            <NeededFiles
              needs={needs}
              files={draft.files}
              isDeployed={existing !== undefined}
              onChange={(path, file) => onChange({ files: new Map(draft.files).set(path, file) })}
            />
          )}
        </div>
      </div>
    </div>
  );
}
