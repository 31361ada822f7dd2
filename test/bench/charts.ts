/** A chart with 200 objects: `tsctl chart lint`, which renders and converts it, against `helm template`. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { helmProgram } from '../../scripts/helm.ts';
import { bigChart } from './charts/big-chart.ts';
import type { Row } from './row.ts';
import { row } from './services/measure.ts';

/** The bundle, which the package starts. `bin/tsctl` would first search the sources for newer files. */
const tsctl = join(import.meta.dirname, '../../build/tsctl/main.js');
const rounds = 15;

/** Of the whole process. Throws if it fails. */
function seconds(program: string, args: readonly string[], env = {}): number {
  const startedMs = performance.now();
  execFileSync(program, args, { env: { ...process.env, ...env } });
  return (performance.now() - startedMs) / 1_000;
}

export function bench(): Promise<readonly Row[]> {
  const top = mkdtempSync(join(tmpdir(), 'tessera-chart-'));
  const chart = join(top, 'shop');
  try {
    for (const [path, text] of Object.entries(bigChart)) {
      mkdirSync(dirname(join(chart, path)), { recursive: true });
      writeFileSync(join(chart, path), text);
    }
    const helm = helmProgram();
    // The first round fills the caches of the disk and of Node's compiler.
    const runs = Array.from({ length: 1 + rounds }, () => ({
      ours: seconds(process.execPath, [tsctl, 'chart', 'lint', chart], {
        NODE_COMPILE_CACHE: join(top, 'cache'),
      }),
      peer: seconds(helm, ['template', chart]),
    })).slice(1);
    const [ours, peer] = [runs.map((one) => one.ours), runs.map((one) => one.peer)];
    const name = 'render and convert a chart with 200 objects';
    return Promise.resolve([{ ...row(name, ours, peer, 2), bar: '<= 2 x helm template' }]);
  } finally {
    rmSync(top, { recursive: true, force: true });
  }
}
