/** What a container takes from its image. Docker shows it as a part of the container's configuration. */
import * as v from 'valibot';
import type { Connection } from '#client/connection';
import { clusterImages, findImage } from '#client/images/cluster-images';
import type { FoundImage } from '#client/images/cluster-images';
import { inspectImage } from '#client/images/read-image';
import { ClusterError, hasCode } from '#lib';
import type { Ms } from '#lib';
import { endingWith } from '../connections.ts';
import { unlessRefused } from '../http/errors.ts';
import type { DockerRequest } from '../http/route.ts';
import { struct } from '../http/schema.ts';
import { healthSchema, textMap } from '../specs/schema.ts';

const text = v.string();
const texts = v.array(text);
const keys = v.record(text, v.unknown());

export const imageSettingsSchema = struct({
  ...{ Id: text, User: text, WorkingDir: text, StopSignal: text },
  ...{ Labels: textMap, ExposedPorts: keys, Volumes: keys },
  ...{ Env: texts, Entrypoint: texts, Cmd: texts, Healthcheck: healthSchema },
});

export type ImageSettings = v.InferOutput<typeof imageSettingsSchema>;

const deadlineMs: Ms = 5_000;
const bytesMax = 32 << 10;

/** Undefined if no node answers in time, and empty if the caller may not read images or they are too large to keep. */
async function readSettings(
  { connection, clock }: DockerRequest,
  find: (connection: Connection) => FoundImage | Promise<FoundImage>,
): Promise<ImageSettings | undefined> {
  const late = new AbortController();
  const timer = clock.after(deadlineMs, () =>
    late.abort(new ClusterError('DEADLINE_EXCEEDED', 'the node has not described the image')),
  );
  try {
    const limited = endingWith(connection, late.signal);
    const image = await unlessRefused(inspectImage(limited, await find(limited)));
    const { success, output } = v.safeParse(imageSettingsSchema, image?.Config);
    return success && JSON.stringify(output).length <= bytesMax ? output : {};
  } catch (error) {
    if (hasCode(error, 'PERMISSION_DENIED')) return {};
    if (error instanceof ClusterError) return undefined;
    throw error;
  } finally {
    timer.cancel();
  }
}

/** By caller and digest, since only some callers may read images. Each reading is in the audit log. */
const known = new Map<string, ImageSettings>();
const knownMax = 256;

async function remembered(
  request: DockerRequest,
  Id: string,
  find: Parameters<typeof readSettings>[1],
): Promise<ImageSettings> {
  const key = `${request.callerKey} ${Id}`;
  const settings = known.get(key) ?? (await readSettings(request, find));
  if (known.size >= knownMax) known.clear();
  if (settings !== undefined) known.set(key, settings);
  return { ...settings, Id };
}

export const settingsOfImage = (
  request: DockerRequest,
  image: FoundImage,
): Promise<ImageSettings> => remembered(request, image.digest, () => image);

export const settingsOnNode = (
  request: DockerRequest,
  digest: string,
  nodeId: string,
): Promise<ImageSettings> =>
  remembered(request, digest, async (connection) =>
    findImage(await clusterImages(connection, [nodeId]), digest),
  );
