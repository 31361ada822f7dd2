import { ClusterError } from '#lib';
import { filesOf, payloadVariablesOf } from '#proto';
import { fillFile } from '#spec/template/task-templates';
import type { ContainerSpec, Mount, Payload, UsedPayload } from '#proto';
import type { PayloadFile } from '../host/payload-files.ts';
import type { TaskHost } from './task-host.ts';
import type { TaskView } from './task-record.ts';
import { containersOf, factsOf, specKeyOf } from './task-spec.ts';
import { variableValue, withVariables } from './variables.ts';

const modeDefault = 0o444;

type Host = Pick<TaskHost, 'payload' | 'describe' | 'nodeAddress'>;
type View = Pick<TaskView, 'resolvedTask' | 'network'>;

/**
 * The secrets and configs of all containers, with templates expanded. UNAVAILABLE, which is retried, while the managers
 * have not sent one; INVALID_SPEC for a template that fails.
 */
export async function payloadFilesOf(host: Host, view: View): Promise<readonly PayloadFile[]> {
  const files: PayloadFile[] = [];
  for (const { name: container, spec } of containersOf(view.resolvedTask)) {
    for (const file of filesOf(spec)) {
      const { uid, gid, mode = modeDefault } = file.reference;
      const data = await dataOf(host, view, spec, file);
      files.push({ key: `${container}/${file.path}`, data, uid, gid, mode });
    }
    // The runtime fills it.
    if (payloadVariablesOf(spec).length > 0)
      files.push({
        key: specKeyOf(container),
        data: new Uint8Array(0),
        uid: 0,
        gid: 0,
        mode: 0o600,
      });
  }
  return files;
}

/** The spec with the data of its secrets and configs in the environment, and the `links` that it does not define. Fails as above. */
export async function withPayloadVariables(
  host: Host,
  view: View,
  spec: ContainerSpec,
  links: ReadonlyMap<string, string>,
): Promise<ContainerSpec> {
  const values = new Map(links);
  for (const used of payloadVariablesOf(spec))
    values.set(used.reference.env, variableValue(used, await dataOf(host, view, spec, used)));
  return withVariables(spec, values);
}

/** The encoded `MountContent` of a mount; undefined if it has none. UNAVAILABLE as above. */
export function contentOf(
  host: Host,
  spec: ContainerSpec,
  { content }: Mount,
): Uint8Array | undefined {
  const file = filesOf(spec).find(
    ({ kind, reference }) => kind === 'secret' && content !== '' && reference.target === content,
  );
  return file && payloadOf(host, file).data;
}

function payloadOf(host: Host, { kind, reference }: UsedPayload): Payload {
  const payload = host.payload(reference.source);
  if (payload !== undefined) return payload;
  throw new ClusterError('UNAVAILABLE', `waiting for ${kind} ${reference.name} from a manager`);
}

const textOf = ({ data }: Payload): string => Buffer.from(data).toString();

async function dataOf(
  host: Host,
  { resolvedTask, network }: View,
  spec: ContainerSpec,
  file: UsedPayload,
): Promise<Uint8Array> {
  const payload = payloadOf(host, file);
  if (!payload.isTemplate) return payload.data;
  const all = [...filesOf(spec), ...payloadVariablesOf(spec)];
  const find = (kind: UsedPayload['kind']) => (name: string) => {
    const found =
      all.find(
        (one) => one.kind === kind && (one.reference.target || one.reference.name) === name,
      ) ?? all.find((one) => one.kind === kind && one.reference.name === name);
    return found && textOf(payloadOf(host, found));
  };
  const env = (name: string): string | undefined =>
    spec.env.find((entry) => entry.startsWith(`${name}=`))?.slice(name.length + 1);
  const facts = factsOf(resolvedTask, await host.describe(), host.nodeAddress, network);
  const sources = { secret: find('secret'), config: find('config'), env };
  const text = fillFile(textOf(payload), file.reference.name, facts, sources);
  return Buffer.from(text);
}
