/** The managers' errors in the words of Docker's API. */
import test from 'ava';
import { asService, jobSpec } from '#gateway/docker/containers/job-spec';
import { json } from '#gateway/docker/http/reply';
import type { DockerRequest } from '#gateway/docker/http/route';
import { inDockerWords } from '#gateway/docker/specs/faults';
import { specFromDocker } from '#gateway/docker/specs/from-docker';
import type { ServiceSpec } from '#proto';
import { checkedServiceSpec } from '#spec/validation';

const checking = (body: 'docker' | 'dockerRun', spec: ServiceSpec) =>
  inDockerWords(body, async () => json(checkedServiceSpec(spec)))({} as DockerRequest);

test('an error about a service names the fields of its spec', async (t) => {
  const Resources = { Limits: { NanoCPUs: 1e9 }, Reservations: { NanoCPUs: 2e9 } };
  const TaskTemplate = { ContainerSpec: { Image: 'a' }, Resources };
  await t.throwsAsync(checking('docker', specFromDocker({ Name: 'web', TaskTemplate })), {
    code: 'INVALID_SPEC',
    message:
      'TaskTemplate.Resources.Reservations.NanoCPUs: 2 exceeds TaskTemplate.Resources.Limits.NanoCPUs 1: lower it, or raise the limit',
  });
});

test('an error about a container names the field of its HostConfig', async (t) => {
  const given = { Image: 'a', HostConfig: { Memory: 1 << 20 } };
  await t.throwsAsync(checking('dockerRun', jobSpec('one', given, asService(given))), {
    message: 'HostConfig.Memory: 1MiB is too small: use at least 4MiB',
  });
});
