/**
 * The first application of Docker's tutorial, a page counter with Flask and Redis: built here, deployed with one command on
 * three hosts, and still correct after one of them is lost.
 */
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import anyTest from 'ava';
import type { TestFn } from 'ava';
import { chartImages } from '#test/_support/chart-images';
import { run } from '#test/_support/command';
import { Lab, registerLabCleanup } from '#test/_support/lab';
import { LabFaults } from '#test/_support/lab-faults';
import { poll } from '#test/_support/poll';

const test = anyTest as TestFn<Record<string, never>>;
const deadlineMs = 240_000;
let lab: Lab;
let folder: string;

/** A registry would have `python`; here the image with Debian's Python and Flask takes its place. */
const files: Readonly<Record<string, string>> = {
  'app.py': `import time
import redis
from flask import Flask

app = Flask(__name__)
cache = redis.Redis(host='redis', port=6379)

def count():
    for attempt in range(20):
        try:
            return cache.incr('hits')
        except redis.exceptions.ConnectionError:
            time.sleep(0.5)

@app.route('/')
def hello():
    return f'This page was seen {count()} times.\\n'
`,
  Dockerfile: `FROM localhost/counter:1
WORKDIR /code
ENV FLASK_APP=app.py
ENV FLASK_RUN_HOST=0.0.0.0
EXPOSE 5000
COPY . .
CMD ["python3", "-m", "flask", "run"]
`,
  'compose.yaml': `services:
  web:
    build: .
    ports:
      - "8000:5000"
  redis:
    image: "redis:alpine"
`,
};

test.before('a lab of three hosts, and a folder with the application', async () => {
  folder = await mkdtemp(join(tmpdir(), 'getting-started-'));
  await mkdir(join(folder, 'counter'));
  for (const [name, text] of Object.entries(files))
    await writeFile(join(folder, 'counter', name), text);
  lab = await Lab.up('getting-started', 3, 1);
  await writeFile(join(folder, 'redis.tar'), await chartImages(['redis']));
  const archive = join(folder, 'redis.tar');
  await lab.tsctl(['image', 'load', '--name', 'redis:alpine', archive], { deadlineMs });
});

registerLabCleanup(
  test,
  () => lab,
  () => rm(folder, { recursive: true, force: true }),
);

/** Makes the builders store their images in a separate directory. */
async function builderSettings(): Promise<Readonly<Record<string, string>>> {
  const settings = join(folder, 'storage.conf');
  const places = ['graphroot', 'runroot'].map((name) => `${name} = "${join(folder, name)}"`);
  await writeFile(settings, `[storage]\ndriver = "vfs"\n${places.join('\n')}\n`);
  return {
    CONTAINERS_STORAGE_CONF: settings,
    BUILDAH_ISOLATION: 'chroot',
    DOCKER_HOST: `unix://${join(folder, 'no-docker.sock')}`,
  };
}

test('the counter is deployed with one command, and stays correct after the loss of a host', async (t) => {
  const env = await builderSettings();
  const base = join(folder, 'python.tar');
  await writeFile(base, await chartImages(['flask']));
  await run(['buildah', 'pull', '--quiet', `oci-archive:${base}`], { env, deadlineMs });

  const composeFile = join(folder, 'counter/compose.yaml');
  await lab.tsctl(['stack', 'deploy', '-c', composeFile, 'counter'], { env, deadlineMs });
  let seen = 0;
  const curl = ['curl', '-sS', '--max-time', '30', 'http://127.0.0.1:8000'];
  const visit = async (host: string): Promise<void> => {
    t.is(await lab.exec(host, curl), `This page was seen ${++seen} times.\n`);
  };
  for (const host of lab.hosts) await visit(host);
  await lab.tsctl(['service', 'scale', 'counter_web=5'], { deadlineMs });
  for (const host of lab.hosts) await visit(host);

  const nodes = JSON.parse(await lab.tsctl(['node', 'ls', '--format', 'json'])) as readonly {
    readonly id: string;
    readonly description: { readonly hostname: string };
  }[];
  const [redis] = await lab.tasks('counter_redis');
  const [lost] = nodes.filter(
    ({ id, description }) => id !== redis?.nodeId && description.hostname !== 'host1',
  );
  const host = lost?.description.hostname ?? '';
  new LabFaults(lab).cutPower(host);
  await poll(
    'five replicas on the other hosts',
    async () => {
      const tasks = await lab.tasks('counter_web');
      const running = tasks.filter(
        ({ desiredState, status }) => desiredState === 'RUNNING' && status.state === 'RUNNING',
      );
      return running.length === 5 && running.every(({ nodeId }) => nodeId !== lost?.id);
    },
    { deadlineMs },
  );
  for (const other of lab.hosts.filter((one) => one !== host)) await visit(other);
});
