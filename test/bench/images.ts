/**
 * A 500 MB image on three hosts of this machine, compared with one plain download by containerd's own client, from a
 * registry whose link has the given speed.
 */
import { gatewayAddress } from '#cli/lab/names';
import { readLab } from '#cli/lab/state-io';
import { Lab, labsRoot } from '#test/_support/lab';
import { SlowRegistry } from './images/slow-registry.ts';
import type { Row } from './row.ts';

const mb = 1_000_000;
/** Typical of an application with its runtime and data. */
const layerBytes = [200, 120, 80, 60, 40].map((size) => size * mb);
const bar = 1.5;
/** Megabits per second. With faster links the CPUs are the limit, which three hosts share here. */
const links = [200, 400];
/** The fastest link with a target. */
const linkMax = 200;
const deadlineMs = 600_000;

async function timed(work: () => Promise<unknown>): Promise<number> {
  const startedMs = performance.now();
  await work();
  return (performance.now() - startedMs) / 1_000;
}

export async function bench(): Promise<Row[]> {
  const lab = await Lab.up('bimages', 3, 3, ['--no-proxy=198.18.0.0/15']);
  const registry = new SlowRegistry(1);
  try {
    const host = await registry.start(gatewayAddress(readLab(labsRoot, lab.name)?.index ?? 0));
    const folder = `/var/lib/tessera/certs.d/${host}`;
    const script = `mkdir -p '${folder}' && echo 'insecure: true' > '${folder}/registry.yaml'`;
    for (const one of lab.hosts) await lab.exec(one, ['sh', '-c', script]);
    const rows: Row[] = [];
    for (const link of links) rows.push(...(await measure(lab, registry, host, link)));
    return rows;
  } finally {
    await lab.close();
    await registry.stop();
  }
}

async function measure(
  lab: Lab,
  registry: SlowRegistry,
  host: string,
  link: number,
): Promise<Row[]> {
  registry.bytesPerSecond = (link * mb) / 8;
  const name = `bench/image${link}`;
  await registry.add(name, layerBytes);
  const image = `${host}/${name}:1`;
  const ctr = ['ctr', '-n', 'bench'];
  const plain = await timed(() =>
    lab.exec('host1', [...ctr, 'images', 'pull', '--plain-http', image], { deadlineMs }),
  );
  await lab.exec('host1', [...ctr, 'images', 'rm', '--sync', image], { deadlineMs });
  registry.sentBytes = 0;
  const ours = await timed(() => lab.tsctl(['image', 'pull', image], { deadlineMs }));
  const wholeBytes = layerBytes.reduce((sum, size) => sum + size, 0);
  const sent = registry.sentBytes / wholeBytes;
  await lab.tsctl(['image', 'rm', image], { deadlineMs });
  const ratio = ours / plain;
  const what = `500 MB image, ${link} Mbit/s`;
  return [
    {
      name: `${what}: on three hosts, and one plain download`,
      unit: 's',
      ours,
      peer: plain,
      ratio,
      ...(link <= linkMax
        ? { bar: `<= ${bar} x download`, ok: ratio <= bar }
        : { bar: null, ok: null }),
    },
    {
      name: `${what}: sent by the registry`,
      unit: 'x image',
      ours: sent,
      peer: null,
      ratio: null,
      bar: '<= 1.05',
      ok: sent <= 1.05,
    },
  ];
}
