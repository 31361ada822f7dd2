/** The spec of additional processes in a container. */
import * as wire from '#proto/containerd';
import type { Clock } from '#lib';
import type { ContainerdConnection } from '../connection-io.ts';
import type { OciSpec } from './oci-types.ts';
import { realSpecText } from './private-spec-io.ts';
import { rawJson } from './process-limits.ts';

const processType = 'types.containerd.io/opencontainers/runtime-spec/1/Process';

export type ProcessSpec = OciSpec['process'];

/** Caches each container's main process spec: exec processes inherit its user, environment and confinement. */
export class FirstProcesses {
  readonly #containerd: ContainerdConnection;
  readonly #known = new Map<string, ProcessSpec>();

  constructor(containerd: ContainerdConnection) {
    this.#containerd = containerd;
  }

  async of(id: string, signal: AbortSignal): Promise<ProcessSpec> {
    const known = this.#known.get(id);
    if (known !== undefined) return known;
    const { get } = wire.ContainersService;
    const { container } = await this.#containerd.call(get, { id }, { signal });
    const text = await realSpecText(new TextDecoder().decode(container?.spec?.value));
    const { process: first } = JSON.parse(text, exactNumber) as OciSpec;
    this.#known.set(id, first);
    return first;
  }

  forget(id: string): void {
    this.#known.delete(id);
  }
}

/** Keeps limits of up to 64 bits as they are. */
function exactNumber(_key: string, value: unknown, context?: { source?: string }): unknown {
  const isExact = typeof value !== 'number' || Number.isSafeInteger(value);
  return isExact ? value : rawJson(context?.source ?? String(value));
}

export function processSpec(process: ProcessSpec): wire.Any {
  const value = Buffer.from(JSON.stringify(process));
  return wire.Any.create({ typeUrl: processType, value });
}

let count = 0;

/** Not derived from the pid: a restarted agent may get the same one. */
export function newExecId(clock: Clock): string {
  return `exec-${clock.now()}-${++count}`;
}
