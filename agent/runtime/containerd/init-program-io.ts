/** The host's init program, which `--init` runs as a container's PID 1. It must be statically linked. */
import { closeSync, openSync, readSync, realpathSync } from 'node:fs';
import { ClusterError } from '#lib';
import type { ContainerPlan } from '../port.ts';
import { findProgram } from './oci-runtime-io.ts';

/** In order of preference. All take the command after `--`. */
const names = ['docker-init', 'tini-static', 'catatonit', 'tini'];
/** Where packages install helper programs. */
const helperFolders = ['/usr/libexec/docker', '/usr/libexec/podman'];
/** Its path in the container, as in Docker. */
const target = '/sbin/docker-init';

/** Adds the init program to the plan. FAILED_PRECONDITION if the host has none. */
export function withInit(plan: ContainerPlan): ContainerPlan {
  if (!plan.hasInit) return plan;
  const source = names
    .flatMap((name) => [findProgram(name), findProgram(name, helperFolders)])
    .find((path) => path !== undefined && isStatic(path));
  if (source === undefined)
    throw new ClusterError(
      'FAILED_PRECONDITION',
      '--init: this node has no init program: install the package tini or catatonit',
    );
  // Resolved, since crun does not bind symbolic links.
  const mount = {
    kind: 'bind',
    source: realpathSync(source),
    target,
    isReadOnly: true,
    sizeBytes: 0,
    mode: 0,
  } as const;
  // Unless it is PID 1, it has to ask for orphans. Tini warns otherwise.
  const env = plan.isPidShared ? ['TINI_SUBREAPER=1', ...plan.env] : plan.env;
  return { ...plan, env, args: [target, '--', ...plan.args], mounts: [...plan.mounts, mount] };
}

/** Whether a 64-bit ELF file is statically linked (has no interpreter), so that it runs in any image. */
function isStatic(path: string): boolean {
  const interpreter = 3;
  const head = Buffer.alloc(4_096);
  const file = openSync(path, 'r');
  try {
    readSync(file, head, 0, head.length, 0);
  } finally {
    closeSync(file);
  }
  if (head.toString('latin1', 0, 4) !== '\x7FELF') return false;
  const start = Number(head.readBigUInt64LE(32));
  const size = head.readUInt16LE(54);
  const count = head.readUInt16LE(56);
  if (start + size * count > head.length) return false;
  return Array.from({ length: count }, (_, at) => head.readUInt32LE(start + at * size)).every(
    (type) => type !== interpreter,
  );
}
