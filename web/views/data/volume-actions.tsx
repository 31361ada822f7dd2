/** Taking, restoring and removing snapshots, and cloning a volume. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { ControlService } from '#proto';
import type { Volume, VolumeSnapshot } from '#proto';
import { call } from '../../api/index.ts';
import { tsctl } from '../../model/format.ts';
import { nameOf } from '../../model/objects.ts';
import { ActionDialog } from '../../ui/action.tsx';
import { Time } from '../../ui/text.tsx';

interface Props {
  readonly volume: Volume;
  /** Reads the snapshots again. */
  readonly reload: () => void;
}

type OfSnapshot = Props & { readonly snapshot: VolumeSnapshot };

/** The node may have gigabytes to write first. */
const patient = { deadlineMs: 120_000 };

function NameField(props: {
  readonly label: string;
  readonly value: string;
  readonly onInput: (value: string) => void;
}): JSX.Element {
  return (
    <label class="field">
      <span>{props.label}</span>
      <input
        value={props.value}
        spellcheck={false}
        autocapitalize="off"
        autocomplete="off"
        onInput={(event) => props.onInput(event.currentTarget.value.trim())}
      />
    </label>
  );
}

export function SnapshotDialog({ volume, reload }: Props): JSX.Element {
  const [name, setName] = useState('');
  const run = async (): Promise<string> => {
    const request = { ref: volume.id, name };
    const taken = await call(ControlService.createSnapshot, request, patient).finally(reload);
    const warnings = taken.warnings.map((warning) => `; ${warning}`).join('');
    return `Snapshot ${taken.snapshot?.name} of ${taken.volumes.join(', ')} was taken${warnings}.`;
  };
  return (
    <ActionDialog
      title={`Take a snapshot of ${nameOf(volume)}`}
      command={tsctl('volume', 'snapshot', 'create', nameOf(volume), ...(name ? [name] : []))}
      confirm="Take snapshot"
      run={run}
    >
      <p>Its tasks keep running. Their other volumes get a snapshot of the same moment.</p>
      <NameField label="Name (optional)" value={name} onInput={setName} />
    </ActionDialog>
  );
}

export function RestoreDialog({ volume, snapshot }: Omit<OfSnapshot, 'reload'>): JSX.Element {
  const [includesOthers, setIncludesOthers] = useState(true);
  const name = nameOf(volume);
  const run = async (): Promise<string> => {
    const request = { ref: volume.id, snapshot: snapshot.id, isAlone: !includesOthers };
    const { volumes, replaced } = await call(ControlService.restoreSnapshot, {
      ...request,
      includesOthers,
    });
    return `Restoring ${volumes.map(nameOf).join(', ')}. The data from before is kept as ${replaced?.name}.`;
  };
  const scope = includesOthers ? '--all' : '--only';
  return (
    <ActionDialog
      title={`Restore ${name} from ${snapshot.name}`}
      command={tsctl('volume', 'snapshot', 'restore', scope, name, snapshot.name)}
      confirm="Restore"
      isDanger
      run={run}
    >
      <p>
        Its tasks stop, and start again with the data from <Time atMs={snapshot.atMs} />. The
        present data becomes a snapshot first, so you can undo this.
      </p>
      <label class="row">
        <input
          type="checkbox"
          checked={includesOthers}
          onChange={(event) => setIncludesOthers(event.currentTarget.checked)}
        />
        Also restore the other volumes of its tasks that have this snapshot
      </label>
    </ActionDialog>
  );
}

export function RemoveDialog({ volume, snapshot, reload }: OfSnapshot): JSX.Element {
  const run = async (): Promise<string> => {
    const request = { ref: volume.id, snapshot: snapshot.id };
    await call(ControlService.removeSnapshot, request, patient).finally(reload);
    return `Snapshot ${snapshot.name} was removed.`;
  };
  return (
    <ActionDialog
      title={`Remove snapshot ${snapshot.name}`}
      command={tsctl('volume', 'snapshot', 'rm', `${nameOf(volume)}@${snapshot.name}`)}
      confirm="Remove"
      isDanger
      run={run}
    >
      <p>The volume cannot return to this moment afterwards. Its present data stays as it is.</p>
    </ActionDialog>
  );
}

/** Without `snapshot`, of the present data. */
export function CloneDialog(props: {
  readonly volume: Volume;
  readonly snapshot?: VolumeSnapshot;
}): JSX.Element {
  const { volume, snapshot } = props;
  const [name, setName] = useState(`${nameOf(volume)}-clone`);
  const source = `${nameOf(volume)}${snapshot ? `@${snapshot.name}` : ''}`;
  const run = async (): Promise<string> => {
    await call(ControlService.cloneVolume, { ref: volume.id, snapshot: snapshot?.id ?? '', name });
    return `${source} is being cloned to ${name}.`;
  };
  return (
    <ActionDialog
      title={`Clone ${source}`}
      command={tsctl('volume', 'clone', source, name)}
      confirm="Clone"
      isBlocked={name === ''}
      run={run}
    >
      <p>
        The clone is a full, independent copy without schedules. Unless the volume has btrfs, its
        tasks are paused for a moment.
      </p>
      <NameField label="Name of the new volume" value={name} onInput={setName} />
    </ActionDialog>
  );
}
