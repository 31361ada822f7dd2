/** Creates a chart folder from file contents by path; it is removed after the test. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { ExecutionContext } from 'ava';

/** `top` is the folder that gets deleted; the chart is in a subfolder named after it. */
export function chartFolder(
  t: ExecutionContext,
  name: string,
  files: Readonly<Record<string, string>>,
): { readonly top: string; readonly chart: string } {
  const top = mkdtempSync(join(tmpdir(), 'tessera-chart-'));
  t.teardown(() => rmSync(top, { recursive: true, force: true }));
  const chart = join(top, name);
  const all = { 'Chart.yaml': `apiVersion: v2\nname: ${name}\nversion: 1.0.0\n`, ...files };
  for (const [path, text] of Object.entries(all)) {
    mkdirSync(dirname(join(chart, path)), { recursive: true });
    writeFileSync(join(chart, path), text);
  }
  return { top, chart };
}
