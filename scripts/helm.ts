/** The real Helm, which says what a chart must render. */
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { apiVersions, kubeVersion } from '#spec/chart/capabilities';

const cache = '/var/cache/tessera-tests';

/** The first call on a machine installs it from conda-forge, so tests that use it are long. */
export function helmProgram(): string {
  const folder = join(cache, 'helm-4.2.0');
  const program = join(folder, 'bin/helm');
  if (existsSync(program)) return program;
  mkdirSync(cache, { recursive: true });
  const install =
    '[ -x "$0/bin/helm" ] || micromamba create -y -p "$0" -c conda-forge kubernetes-helm=4.2.0';
  execFileSync('flock', [`${folder}.lock`, 'sh', '-c', install, folder], { timeout: 600_000 });
  return program;
}

/** Helm can be given further API versions, but it always keeps its own, which are more than Tessera's. */
const capabilities = ['--kube-version', kubeVersion, '--api-versions', apiVersions.join(',')];

/** Throws with Helm's message if it fails. */
export function helmTemplate(args: readonly string[]): string {
  const { status, stdout, stderr } = spawnSync(
    helmProgram(),
    ['template', ...args, ...capabilities],
    {
      encoding: 'utf8',
      maxBuffer: 1 << 28,
      timeout: 120_000,
    },
  );
  if (status !== 0) throw new Error(stderr.trim());
  return stdout;
}

/** What `.Capabilities.APIVersions` is in `helmTemplate`. */
export function helmApiVersions(): readonly string[] {
  const folder = mkdtempSync(join(tmpdir(), 'tessera-helm-'));
  try {
    mkdirSync(join(folder, 'templates'));
    writeFileSync(join(folder, 'Chart.yaml'), 'apiVersion: v2\nname: x\nversion: 1.0.0\n');
    writeFileSync(join(folder, 'templates/x.yaml'), 'x: {{ toJson .Capabilities.APIVersions }}');
    return JSON.parse(/\[.*\]/.exec(helmTemplate([folder]))?.[0] ?? '') as readonly string[];
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** Without the white space around documents. */
const linesOf = (stream: string): readonly string[] =>
  stream
    .trim()
    .replace(/\s+\n---\n/g, '\n---\n')
    .split('\n');

/**
 * Describes the first line of `ours` that is not Helm's. Where Helm's two outputs differ, the value is random, and only
 * what is before it must be equal.
 */
export function firstDifference(ours: string, helm: string, again: string): string | undefined {
  const [own, first, second] = [linesOf(ours), linesOf(helm), linesOf(again)];
  const start = (line = ''): string => /^\s*(?:- )?(?:[\w./"-]+: )?/.exec(line)?.[0] ?? '';
  for (let at = 0; at < Math.max(own.length, first.length); at++) {
    const isRandom = first[at] !== second[at] && own[at] !== undefined;
    if (isRandom ? start(own[at]) === start(first[at]) : own[at] === first[at]) continue;
    const source = first.slice(0, at + 1).findLast((line) => line.startsWith('# Source: '));
    return `${source?.slice('# Source: '.length) ?? ''}\nHelm:    ${first[at] ?? ''}\nTessera: ${own[at] ?? ''}`;
  }
  return undefined;
}
