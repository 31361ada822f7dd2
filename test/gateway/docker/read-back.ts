/** What `docker inspect` shows of a container that `docker create` has made, without a cluster. */
import { readFileSync } from 'node:fs';
import test from 'ava';
import { inspectJson } from '#gateway/docker/containers/container-json';
import { containerOfJob } from '#gateway/docker/containers/container';
import { createSchema } from '#gateway/docker/containers/create-schema';
import { asService, jobSpec } from '#gateway/docker/containers/job-spec';
import { withWritten, writtenOf } from '#gateway/docker/containers/written';
import { parseWith } from '#gateway/docker/http/schema';
import { specWithoutValues } from '#manager/access/roles/redaction';
import { Service } from '#proto';
import type { ServiceSpec } from '#proto';
import { lean } from '#test/_support/docker-scenarios/fields';

function created(body: object, image = {}): ServiceSpec {
  const given = parseWith(createSchema, { Image: 'web:1', ...body });
  return withWritten(jobSpec('one', given, asService(given)), { given, image });
}

function inspected(spec: ServiceSpec) {
  const container = containerOfJob(Service.create({ id: 'a', spec }), []);
  return inspectJson(container, new Map(), writtenOf(container));
}

test('what dockerd has returned can be created, and is read back the same', (t) => {
  const path = new URL('../../e2e/docker-scenarios/containers.json', import.meta.url);
  const fixtures = JSON.parse(readFileSync(path, 'utf8').replaceAll('NAME', 'data')) as Record<
    string,
    { readonly seen: { readonly Config: object; readonly HostConfig: object } }
  >;
  for (const name of ['mounts', 'limits', 'security', 'names and logs']) {
    const { Config, HostConfig } = fixtures[name]?.seen ?? { Config: {}, HostConfig: {} };
    const shown = JSON.parse(
      JSON.stringify(inspected(created({ ...Config, HostConfig }))),
    ) as never;
    t.deepEqual(lean(shown['HostConfig']), HostConfig, name);
    t.deepEqual(shown['Config'], Config as never, name);
  }
});

test('notes cannot hide what a container has', (t) => {
  const HostConfig = {
    Binds: ['/etc:/data'],
    SecurityOpt: ['seccomp=unconfined'],
    PortBindings: { '80/tcp': [{ HostIp: '', HostPort: '80' }] },
  };
  const { dockerNotes } = created({
    HostConfig: { Binds: ['data:/data:ro'], SecurityOpt: ['no-new-privileges'], PortBindings: {} },
  });
  for (const notes of [dockerNotes, { fields: { 'Container:HostConfig': '{' } }])
    t.like(inspected({ ...created({ HostConfig }), dockerNotes: notes }).HostConfig, {
      ...HostConfig,
      Binds: null,
      Mounts: [{ Type: 'bind', Source: '/etc', Target: '/data' }],
    });
});

test("a viewer gets neither the image's values nor the options of a volume", (t) => {
  const VolumeOptions = { DriverConfig: { Options: { o: 'password=hidden' } } };
  const Mounts = [{ Type: 'volume', Source: 'nfs', Target: '/v', VolumeOptions }];
  const image = { Env: ['KEY=hidden'], Cmd: ['hidden'], Labels: { a: 'b' } };
  const spec = created({ Env: ['OWN=hidden'], HostConfig: { Mounts } }, image);
  t.like(inspected(spec), { Path: 'hidden', Config: { Env: ['OWN=hidden', 'KEY=hidden'] } });
  t.notRegex(JSON.stringify(specWithoutValues(spec)), /hidden/);
  t.deepEqual(inspected(specWithoutValues(spec)).Config.Labels, image.Labels);
});
