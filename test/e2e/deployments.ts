/**
 * Two sites with one replica and no settings beyond their route get 20 deployments each under load, and no request fails.
 * One of them writes to a volume, so its requests have to wait. The client never retries.
 */
import { once } from 'node:events';
import { request } from 'node:http';
import type { IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import test from 'ava';
import { messageOf } from '#lib';
import { Lab, registerLabCleanup } from '#test/_support/lab';
import { addressOf, saveFile } from '#test/_support/lab-routes';
import { poll } from '#test/_support/poll';

const deployments = 20;
const patient = { deadlineMs: 400_000, everyMs: 250 };
const requestPauseMs = 200;

const working = 'httpd -f -h /www -p 3000';
/** By number: how the version starts, and the reason that its deployment must give. */
const broken: Readonly<Record<number, readonly [string, RegExp]>> = {
  5: ['sleep 9999', /nothing listens on port 3000 of its route/],
  10: ['false', /non-zero exit \(1\)/],
  11: ['httpd -f -h /www -p 127.0.0.1:3000', /listens only on 127\.0\.0\.1:3000/],
};

let lab: Lab;

/** The server listens after a second, answers with its version and the request's body, and exits at once on SIGTERM. */
async function deploy(name: string, version: number, more: object) {
  const script = `#!/bin/sh\\nprintf "Content-Type: text/plain\\\\r\\\\n\\\\r\\\\n${version} "; head -c $$CONTENT_LENGTH`;
  const command = [
    `trap 'exit 0' TERM; mkdir -p /www/cgi-bin; printf '${script}' >/www/cgi-bin/echo`,
    `chmod +x /www/cgi-bin/echo; sleep 1; ${broken[version]?.[0] ?? working} & wait $$!`,
  ].join('; ');
  const web = {
    image: 'busybox:latest',
    command: ['sh', '-c', command],
    'x-tessera': { route: `http://${name}.test=3000` },
    ...more,
  };
  const project = { services: { web }, ...('volumes' in more ? { volumes: { data: {} } } : {}) };
  const file = await saveFile(lab, `${name}.yaml`, JSON.stringify(project));
  return lab.tryTsctl(['stack', 'deploy', '-c', file, name], patient);
}

/** A POST through one of the hosts. Resolves with the version that has answered. */
async function ask(name: string, number: number): Promise<number> {
  const outgoing = request({
    host: addressOf(lab, lab.hosts[number % lab.hosts.length] ?? ''),
    path: '/cgi-bin/echo',
    method: 'POST',
    headers: { host: `${name}.test` },
    agent: false,
  });
  const [response] = (await once(outgoing.end(`${number}`), 'response')) as [IncomingMessage];
  const body = await text(response);
  const [version, echoed] = body.split(' ');
  if (echoed !== `${number}`) throw new Error(`status ${response.statusCode}: ${body}`);
  return Number(version);
}

test.before('a manager and a worker', async () => {
  lab = await Lab.up('deployments', 2, 1);
  await lab.setHeartbeat('long');
});

registerLabCleanup(test, () => lab);

for (const [name, more] of Object.entries({ plain: {}, writer: { volumes: ['data:/data'] } }))
  test(`${name}: no request fails during ${deployments} deployments`, async (t) => {
    t.like(await deploy(name, 0, more), { code: 0 });
    for (const at of lab.hosts.keys())
      await poll(`${name} is served`, async () => (await ask(name, at)) === 0, patient);
    const requests: Promise<unknown>[] = [];
    const failures: string[] = [];
    const done = new AbortController();
    t.teardown(() => done.abort());
    let version = 1;
    const load = (async () => {
      while (!done.signal.aborted) {
        const failed = (error: unknown) => failures.push(`${version}: ${messageOf(error)}`);
        requests.push(ask(name, requests.length).catch(failed));
        await delay(requestPauseMs);
      }
    })();
    for (let good = 0; version <= deployments; version++) {
      const { code, stdout, stderr } = await deploy(name, version, more);
      const reason = broken[version]?.[1];
      t.is(code === 0, reason === undefined, `version ${version}: ${stdout}${stderr}`);
      if (reason === undefined) good = version;
      else t.regex(stdout + stderr, reason);
      t.is(await ask(name, version), good);
    }
    done.abort();
    await load;
    await Promise.all(requests);
    t.log(`${requests.length} requests`);
    t.deepEqual(failures, []);
  });

test.serial(
  'a change of only the port to a closed one is undone, in a stack and in a service',
  async (t) => {
    const answers = (): Promise<number> => poll('the site answers', () => ask('port', 0), patient);
    t.is((await deploy('port', 1, {})).code, 0);
    await answers();
    const wrong = await deploy('port', 1, { 'x-tessera': { route: 'http://port.test=3001' } });
    t.regex(wrong.stderr, /nothing listens on port 3001 .*the previous version was restored/);
    t.is(await answers(), 1);
    const update = await lab.tryTsctl([
      'service',
      'update',
      '--route-add',
      'http://port.test=3002',
      'port_web',
    ]);
    t.regex(update.stderr, /nothing listens on port 3002 .*the previous routes were restored/);
    t.is(await answers(), 1);
    t.deepEqual([wrong.code, update.code], [1, 1]);
  },
);
