/** The files that a Compose file refers to. A browser reads only those that the user chooses. */
import type { JSX } from 'preact';
import { useRef } from 'preact/hooks';
import { messageOf } from '#lib';
import type { LocalFile, RegularFile } from '#spec/compose/local-file';
import { limits } from '#spec/limits';
import type { Draft, Need } from '../../model/draft.ts';
import { counted, memoryText } from '../../model/format.ts';
import { toast } from '../../ui/dialog.tsx';
import { Status } from '../../ui/status.tsx';

const folderFilesMax = 1_000;

/** A browser does not see permissions, so a script is taken to be executable. */
async function regularFile(file: File): Promise<RegularFile> {
  const data = new Uint8Array(await file.arrayBuffer());
  return { kind: 'file', data, isExecutable: data[0] === 0x23 && data[1] === 0x21 };
}

async function localFile(chosen: readonly File[], isFolder: boolean): Promise<LocalFile> {
  const bytes = chosen.reduce((sum, { size }) => sum + size, 0);
  if (bytes > limits.configBytesMax || chosen.length > folderFilesMax)
    throw new Error(
      `That is more than ${memoryText(limits.configBytesMax)} or ${counted(folderFilesMax, 'file')}: add it to the image, or use a volume.`,
    );
  if (!isFolder && chosen[0] !== undefined) return regularFile(chosen[0]);
  const files = new Map<string, RegularFile>();
  const pathOf = (file: File): string => file.webkitRelativePath.replace(/^[^/]*\//, '');
  for (const file of chosen.toSorted((a, b) => (pathOf(a) < pathOf(b) ? -1 : 1)))
    files.set(pathOf(file), await regularFile(file));
  return { kind: 'folder', files };
}

export function FileButton(props: {
  readonly label: string;
  readonly isFolder?: boolean;
  readonly onChoose: (file: LocalFile) => void;
}): JSX.Element {
  const input = useRef<HTMLInputElement>(null);
  const read = (element: HTMLInputElement): void => {
    const chosen = [...(element.files ?? [])];
    // Choosing the same file again must read it again.
    element.value = '';
    if (chosen.length === 0) return;
    localFile(chosen, props.isFolder === true).then(props.onChoose, (error: unknown) =>
      toast('bad', messageOf(error)),
    );
  };
  const open = (): void => {
    if (input.current === null) return;
    input.current.webkitdirectory = props.isFolder === true;
    input.current.click();
  };
  return (
    <>
      <button type="button" class="button" onClick={open}>
        {props.label}
      </button>
      <input type="file" hidden ref={input} onChange={(event) => read(event.currentTarget)} />
    </>
  );
}

function contentText(file: LocalFile): string {
  if (file.kind === 'file') return memoryText(file.data.length);
  return file.kind === 'folder' ? counted(file.files.size, 'file') : 'Nothing is copied';
}

export function NeededFiles(props: {
  readonly needs: readonly Need[];
  readonly files: Draft['files'];
  /** The stack exists already. */
  readonly isDeployed: boolean;
  readonly onChange: (path: string, file: LocalFile) => void;
}): JSX.Element {
  return (
    <ul class="column">
      {props.needs.map(({ path, isMounted }) => {
        const file = props.files.get(path);
        const supply = (chosen: LocalFile): void => props.onChange(path, chosen);
        return (
          <li class="field" key={path} aria-label={path}>
            <div class="row small">
              <code class="prose">{path}</code>
              <span class="push">
                <Status
                  tone={file ? 'ok' : 'warn'}
                  text={file ? contentText(file) : 'Not chosen'}
                />
              </span>
            </div>
            <div class="row">
              <FileButton label="Choose file" onChoose={supply} />
              {isMounted && <FileButton label="Folder" isFolder onChoose={supply} />}
              {isMounted && (
                <button type="button" class="button" onClick={() => supply({ kind: 'missing' })}>
                  Start empty
                </button>
              )}
            </div>
            {isMounted && props.isDeployed && (file?.kind ?? 'missing') === 'missing' && (
              <p class="muted small">
                “Start empty” does not empty a volume: if this path already has one, its files stay.
              </p>
            )}
          </li>
        );
      })}
    </ul>
  );
}
