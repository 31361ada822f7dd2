/** Five daemons in this process, with an application that looks real: for looking at the dashboard. */
import { join } from 'node:path';
import type { SimulatedRuntime } from '#agent';
import type { RunningProgram } from '#agent/runtime/program-port';
import { hash32 } from '#lib';
import { LogStream } from '#proto';
import { poll } from '../poll.ts';
import { SimulatedLab } from '../simulated-lab.ts';
import { TestDaemon } from '../test-daemon.ts';

const colour = (code: number, text: string): string => `\u001b[${code}m${text}\u001b[0m`;
const pick = <T>(all: readonly T[], at: number): T => all[hash32(String(at)) % all.length] as T;

function logLine(image: string, at: number): string {
  const took = `${3 + (hash32(`t${at}`) % 90)}ms`;
  const order = 48_000 + (at % 1_000);
  if (image.includes('postgres')) return `LOG:  checkpoint complete: wrote ${at % 400} buffers`;
  if (at % 23 === 0) return `${colour(33, 'WARN')}  slow query table=orders took=1${took}`;
  if (!/web|api/.test(image)) return `${colour(32, 'INFO')}  processed order=${order} took=${took}`;
  const request = pick(['GET /', 'GET /products', 'POST /cart', `GET /orders/${order}`], at);
  return `${colour(32, 'INFO')}  ${request} status=200 took=${took}`;
}

/** A shell that echoes what is typed, and knows no command. */
function startShell(): Promise<RunningProgram> {
  const { readable, writable } = new TransformStream<Uint8Array, Uint8Array>();
  const writer = writable.getWriter();
  const exit = Promise.withResolvers<number>();
  const print = (text: string): void => void writer.write(Buffer.from(text)).catch(() => undefined);
  const nothing = (): Promise<void> => Promise.resolve();
  const close = async (): Promise<void> => {
    exit.resolve(0);
    writer.close().catch(() => undefined);
  };
  print('/app $ ');
  return Promise.resolve({
    output: readable,
    errors: ReadableStream.from([]),
    write: async (bytes) => print(Buffer.from(bytes).toString().replaceAll('\r', '\r\n/app $ ')),
    endInput: close,
    resize: nothing,
    signal: nothing,
    exitCode: exit.promise,
    close,
  });
}

/** Containers use resources and print lines. Images with the tag `broken`, and the mailer once `isTroubled`, fail. */
function animate(runtime: SimulatedRuntime, state: { isTroubled: boolean }): () => void {
  const fails = (image: string): boolean =>
    image.includes(':broken') || (state.isTroubled && image.includes('mailer'));
  runtime.behaviourOf = ({ id, image }) => {
    if (image.includes('report')) return { exitAfterMs: 500 };
    if (!fails(image)) return { stopAfterMs: 5 };
    const error = 'connect ECONNREFUSED smtp.example.com:587';
    runtime.print(id, `${colour(31, 'ERROR')} ${error}`, LogStream.STDERR);
    return { exitAfterMs: 300, exitCode: 1 };
  };
  const idle = runtime.statsOf('');
  const firstSeen = new Map<string, number>();
  runtime.statsOf = (id) => {
    const nowMs = performance.now();
    const seconds = (nowMs - firstSeen.getOrInsert(id, nowMs)) / 1000;
    const own = hash32(id) % 100;
    const cpus = 0.08 + own / 600;
    const cpuUs = Math.round(
      1e6 * cpus * (seconds + 12 * (Math.sin(seconds / 30 + own) - Math.sin(own))),
    );
    const memoryBytes = Math.round(2 ** 20 * (110 + own + 12 * Math.sin(seconds / 70 + own)));
    return { ...idle, cpuUs, memoryBytes, processes: 4 };
  };
  let count = 0;
  const timer = setInterval(() => {
    for (const { id, phase } of runtime.peek()) {
      const image = runtime.planOf(id)?.image ?? '';
      if (phase !== 'running' || hash32(`${id}${count}`) % 4 !== 0) continue;
      if (fails(image)) runtime.exit(id, 1);
      else runtime.print(id, logLine(image, hash32(`${count}${id}`)));
    }
    count++;
  }, 700);
  return () => clearInterval(timer);
}

export interface ExampleCluster {
  readonly lab: SimulatedLab;
  /** Makes one service fail again and again, and adds one that fits on no node. */
  addTrouble(): Promise<void>;
  close(): Promise<void>;
}

/** host1 to host3 are managers. */
export async function startExampleCluster(): Promise<ExampleCluster> {
  TestDaemon.programs = {
    run: startShell,
    attach: startShell,
    readFiles: startShell,
    writeFiles: startShell,
  };
  const lab = await SimulatedLab.up(5);
  const state = { isTroubled: false };
  const stops: (() => void)[] = [];
  const tsctl = (line: string, env = {}): Promise<string> => lab.tsctl(line.split(' '), { env });
  const deploy = (stack: string, env = {}): Promise<string> =>
    tsctl(`stack deploy -c ${join(import.meta.dirname, `${stack}.yaml`)} ${stack}`, {
      PASSWORD: 'example',
      ...env,
    });
  for (const [at, host] of lab.hosts.entries()) {
    stops.push(
      animate(await poll(`the runtime of ${host}`, () => lab.daemon(host).runtime), state),
    );
    await tsctl(`node update --label-add zone=${'abcab'.charAt(at)} ${host}`);
  }
  await tsctl('node promote host2 host3');
  await Promise.all(['shop', 'monitoring', 'billing'].map((stack) => deploy(stack)));
  await deploy('shop', { WEB: '2.15.0' });
  await tsctl('user create alice --role admin');
  await tsctl('user create bob --role deployer --stack shop');
  await tsctl('token create ci --role deployer --stack shop');
  return {
    lab,
    async addTrouble() {
      state.isTroubled = true;
      await tsctl('service create --detach --name search --reserve-memory 12G opensearch:3.1');
    },
    close() {
      for (const stop of stops) stop();
      return lab.close();
    },
  };
}
