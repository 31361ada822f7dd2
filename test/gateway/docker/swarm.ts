import test from 'ava';
import { dockerOf } from '#test/_support/docker';
import { SimulatedLab } from '#test/_support/simulated-lab';

test('the CLI and dockerode reach the socket', async (t) => {
  const lab = await SimulatedLab.up(1);
  t.teardown(() => lab.close());
  const docker = dockerOf(lab.daemon('host1'));
  t.is(await docker.run(['version', '-f', '{{.Server.APIVersion}}']), '1.51\n');
  t.like(await (await docker.dockerode()).version(), { MinAPIVersion: '1.24' });
  t.like(await docker.http('GET /nothing'), { status: 404, body: { message: 'page not found' } });
});
