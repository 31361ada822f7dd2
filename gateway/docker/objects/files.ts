/** The routes of secrets and configs. The managers never return the data of a secret. */
import * as v from 'valibot';
import type { Connection } from '#client/connection';
import { ControlService, SecretSpec } from '#proto';
import type { Secret } from '#proto';
import { badRequest, notFound, replacing } from '../http/errors.ts';
import { empty, json } from '../http/reply.ts';
import type { DockerRequest, Routes } from '../http/route.ts';
import { struct } from '../http/schema.ts';
import { metaJson } from '../http/times.ts';
import { refuse } from '../specs/refuse.ts';
import { driverSchema, textMap } from '../specs/schema.ts';
import { afterRemovals, containersOf } from './after-removals.ts';

type Kind = 'secret' | 'config';

const schema = struct({
  Name: v.string(),
  Labels: textMap,
  Data: v.pipe(v.string(), v.regex(/^[A-Za-z0-9+/\r\n]*={0,2}\s*$/, 'expected base64')),
  Driver: driverSchema,
  Templating: driverSchema,
});

async function writtenFile(request: DockerRequest) {
  const { Name = '', Labels = {}, Data = '', Driver, Templating } = await request.json(schema);
  refuse('Driver', Driver, 'send the value as Data, since the cluster stores it');
  refuse('Templating.Options', Object.keys(Templating?.Options ?? {}), 'golang has no options');
  return {
    spec: SecretSpec.create({ name: Name, labels: Labels, templateDriver: Templating?.Name ?? '' }),
    data: Buffer.from(Data, 'base64'),
  };
}

const fileJson = ({ id, meta, spec = SecretSpec.create() }: Secret, data?: Uint8Array) => ({
  ID: id,
  ...metaJson(meta),
  Spec: {
    Name: spec.name,
    Labels: spec.labels,
    Data: data?.toBase64(),
    Templating: spec.templateDriver === '' ? undefined : { Name: spec.templateDriver },
  },
});

async function listFiles(connection: Connection, kind: Kind): Promise<readonly Secret[]> {
  const files: Secret[] = [];
  let afterId = '';
  do {
    const page =
      kind === 'secret'
        ? await connection.call(ControlService.listSecrets, { afterId })
        : await connection.call(ControlService.listConfigs, { afterId });
    files.push(...('secrets' in page ? page.secrets : page.configs));
    afterId = page.nextAfterId;
  } while (afterId !== '');
  return files;
}

async function findFile({ connection, ref }: DockerRequest, kind: Kind): Promise<Secret> {
  const missing = (): Error => notFound(`${kind} ${ref} not found`);
  const found =
    kind === 'secret'
      ? connection.call(ControlService.getSecret, { ref }).then(({ secret }) => secret)
      : connection.call(ControlService.getConfig, { ref }).then(({ config }) => config);
  const file = await replacing(found, 'NOT_FOUND', missing);
  if (file === undefined) throw missing();
  return file;
}

const routesOf = (kind: Kind): Routes => ({
  async [`GET /${kind}s`]({ connection, query }: DockerRequest) {
    const filters = query.filters(['id', 'name', 'names', 'label']);
    const shown = (await listFiles(connection, kind)).filter(
      ({ id, spec }) =>
        filters.prefix('id', id) &&
        filters.prefix('name', spec?.name ?? '') &&
        filters.equals('names', spec?.name ?? '') &&
        filters.labels('label', spec?.labels ?? {}),
    );
    return json(shown.map((file) => fileJson(file)));
  },

  async [`GET /${kind}s/{ref}`](request: DockerRequest) {
    const file = await findFile(request, kind);
    return json(fileJson(file, kind === 'config' ? file.data : undefined));
  },

  async [`POST /${kind}s/create`](request: DockerRequest) {
    const { connection } = request;
    const file = await writtenFile(request);
    const created =
      kind === 'secret'
        ? connection.call(ControlService.createSecret, file).then(({ secret }) => secret)
        : connection.call(ControlService.createConfig, file).then(({ config }) => config);
    return json({ ID: (await created)?.id }, 201);
  },

  async [`POST /${kind}s/{ref}/update`](request: DockerRequest) {
    const version = request.query.objectVersion(kind);
    const { spec, data } = await writtenFile(request);
    const file = await findFile(request, kind);
    if (spec.name !== file.spec?.name || spec.templateDriver !== file.spec.templateDriver)
      throw badRequest(`only updates to Labels are allowed: create another ${kind}`);
    const method =
      kind === 'secret' ? ControlService.updateSecretLabels : ControlService.updateConfigLabels;
    const update = { ref: file.id, version, labels: spec.labels, expectedData: data };
    await request.connection.call(method, update);
    return empty();
  },

  async [`DELETE /${kind}s/{ref}`](request: DockerRequest) {
    const { id, spec } = await findFile(request, kind);
    const method = kind === 'secret' ? ControlService.removeSecret : ControlService.removeConfig;
    await afterRemovals(
      request,
      (service) =>
        containersOf(service).some((one) =>
          one[`${kind}s`].some(({ name }) => name === spec?.name),
        ),
      () => request.connection.call(method, { ref: id }),
    );
    return empty(204);
  },
});

export const fileRoutes: Routes = { ...routesOf('secret'), ...routesOf('config') };
