/** `docker pull`, `load`, `save`, `tag` and `login`. */
import * as v from 'valibot';
import { imageArchive, loadArchive, tagImage } from '#client/images/read-image';
import { ClusterError, hasCode } from '#lib';
import { ControlService, RegistryAuth } from '#proto';
import type { ImageProgress } from '#proto';
import { HttpError } from '../../errors.ts';
import { badRequest, unsupported } from '../http/errors.ts';
import { empty, json, progress, stream } from '../http/reply.ts';
import type { Reply } from '../http/reply.ts';
import type { DockerRequest, Routes } from '../http/route.ts';
import { struct } from '../http/schema.ts';
import { registryAuthOf } from '../objects/distribution.ts';
import { familiarImage } from '../specs/names.ts';
import { imageOf } from './images.ts';

const archiveBytesMax = 2 ** 40;

const text = v.string();
const loginSchema = struct(
  {
    ...{ username: text, password: text, identitytoken: text, serveraddress: text },
  },
  'registrytoken',
);

/** Passes on what has succeeded. The first failure is thrown when all nodes have ended. */
async function* succeeded(all: AsyncIterable<ImageProgress>): AsyncGenerator<ImageProgress> {
  let failed: ImageProgress | undefined;
  for await (const one of all)
    if (one.error === '') yield one;
    else failed ??= one;
  if (failed === undefined) return;
  throw new ClusterError('FAILED_PRECONDITION', `${failed.nodeHostname}: ${failed.error}`);
}

function refusePlatform({ query }: DockerRequest): void {
  if (query.text('platform') !== '')
    throw unsupported('choosing the platform of an image', 'leave it out: each node has its own');
}

/** The progress of a node is shown like that of a layer. */
async function* pull(request: DockerRequest, image: string): AsyncGenerator {
  const pulls = request.connection.stream(ControlService.pullImage, {
    image,
    auth: registryAuthOf(request),
  });
  const digests = new Set<string>();
  for await (const one of succeeded(pulls)) {
    const { nodeHostname: id, bytesDone: current, bytesTotal: total } = one;
    if (one.isDone) digests.add(one.digest);
    const detail = one.isDone || total === 0 ? {} : { current, total };
    yield { id, status: one.isDone ? 'Pull complete' : 'Downloading', progressDetail: detail };
  }
  for (const digest of digests) yield { status: `Digest: ${digest}` };
  yield { status: `Status: Downloaded newer image for ${familiarImage(image)}` };
}

async function* load(request: DockerRequest): AsyncGenerator {
  const { connection, signal } = request;
  const names = new Set<string>();
  const loads = loadArchive(connection, {}, request.body(archiveBytesMax), signal);
  for await (const { isDone, image } of succeeded(loads)) if (isDone) names.add(image);
  for (const name of names) yield { stream: `Loaded image: ${name}\n` };
}

async function save(request: DockerRequest, [ref, ...more]: readonly string[]): Promise<Reply> {
  refusePlatform(request);
  if (ref === undefined) throw badRequest('no image specified: give its name');
  if (more.length > 0) throw unsupported('several images in one archive', 'save each by itself');
  const archive = imageArchive(request.connection, await imageOf(request, ref), request.signal);
  return stream('application/x-tar', archive, { waitsForFirst: true });
}

/** `tag` may be a digest, and replaces the one in the name. */
function withTag(name: string, tag: string): string {
  if (tag === '') return name;
  return `${name.replace(/(?::[^/@]*)?(?:@.*)?$/, '')}${tag.includes(':') ? '@' : ':'}${tag}`;
}

export const transferRoutes: Routes = {
  'POST /images/create'(request) {
    const { query } = request;
    if (query.text('fromSrc') !== '')
      throw unsupported('importing a file system', "use 'docker load'");
    refusePlatform(request);
    const image = withTag(query.text('fromImage'), query.text('tag'));
    if (image !== '' && !/[:@][^/]*$/.test(image))
      throw unsupported('pulling all tags', 'give a tag, such as latest');
    return progress(pull(request, image));
  },

  'POST /images/load'(request) {
    refusePlatform(request);
    return progress(load(request));
  },

  'GET /images/get': (request) => save(request, request.query.list('names')),
  'GET /images/{ref...}/get': (request) => save(request, [request.ref]),

  async 'POST /images/{ref...}/tag'(request) {
    const { connection, query, signal } = request;
    const name = withTag(query.text('repo'), query.text('tag'));
    await Array.fromAsync(succeeded(tagImage(connection, await imageOf(request), name, signal)));
    return empty(201);
  },

  /** The client keeps the credentials, and sends them with its requests. */
  async 'POST /auth'(request) {
    const { username = '', password = '', ...given } = await request.json(loginSchema);
    const auth = RegistryAuth.create({
      username,
      password,
      identityToken: given.identitytoken ?? '',
    });
    const registry = (given.serveraddress ?? '').replace(/^https?:\/\//, '').replace(/\/.*/s, '');
    try {
      await request.connection.call(ControlService.checkRegistryLogin, { registry, auth });
    } catch (error) {
      if (!hasCode(error, 'REGISTRY_UNAUTHORIZED')) throw error;
      throw new HttpError(401, 'UNAUTHENTICATED', error.message);
    }
    return json({ Status: 'Login Succeeded', IdentityToken: '' });
  },
};
