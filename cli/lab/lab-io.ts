/**
 * Labs: clusters on this machine whose hosts have their own namespaces, containerd and tesserad. All steps are idempotent,
 * and `labDown` removes a lab in any state.
 */
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { ClusterError, mapBounded } from '#lib';
import type { Clock } from '#lib';
import type { Connection } from '#client/connection';
import type { ContextStore } from '#client/contexts-io';
import { run } from './process-io.ts';
import { allowForwarding, restoreForwarding } from './forwarding-io.ts';
import { killAll, labsWithGroups, removeGroups } from './cgroups-io.ts';
import { formCluster } from './cluster.ts';
import { bootHost, cutPower, enterCommand, initPid, killStrays, waitForSocket } from './host-io.ts';
import {
  checkLabName,
  defaultLabName,
  hostCountMax,
  hostName,
  hostNumber,
  hostPaths,
  hostsFile,
  labPaths,
} from './names.ts';
import { cutHost, healHost, labsWithLinks, makeBridge, removeNetwork } from './network-io.ts';
import { claimLab, claimedIndex, forgetLab, labNames, loadLab, readLab } from './state-io.ts';
import { saveLab } from './state-io.ts';
import type { LabState } from './state-io.ts';

export interface LabTools {
  readonly root: string;
  readonly installDir: string;
  readonly clock: Clock;
  readonly contexts: ContextStore;
  readonly connectTo: (host: string) => Promise<Connection>;
  readonly print: (line: string) => void;
  readonly signal: AbortSignal;
}

export interface LabRequest {
  readonly name: string;
  readonly hostCount: number;
  readonly managerCount: number;
  /** If false, the hosts are started without creating a cluster. */
  readonly hasCluster: boolean;
  /** Additional arguments for tesserad. */
  readonly tesseradArgs: readonly string[];
  /** Absolute directory that comes first on the hosts' PATH. */
  readonly path?: string | undefined;
}

/** The name of the context for a lab. */
export const contextName = (lab: string): string =>
  lab === defaultLabName ? defaultLabName : `${defaultLabName}-${lab}`;

/** Hosts started in parallel; the CPUs are the limit. */
const bootWidth = 8;

function checkRequest(request: LabRequest): void {
  checkLabName(request.name);
  const { hostCount, managerCount, path } = request;
  if (!(Number.isInteger(hostCount) && hostCount >= 1 && hostCount <= hostCountMax))
    throw new ClusterError('INVALID_ARGUMENT', `--hosts ${hostCount}: use 1 to ${hostCountMax}`);
  if (!(Number.isInteger(managerCount) && managerCount >= 1 && managerCount <= hostCount))
    throw new ClusterError(
      'INVALID_ARGUMENT',
      `--managers ${managerCount}: use 1 to the number of hosts (${hostCount})`,
    );
  if (path !== undefined && statSync(path, { throwIfNoEntry: false })?.isDirectory() !== true)
    throw new ClusterError('INVALID_ARGUMENT', `--path ${path}: not a directory`);
}

/** Creates and starts a lab. It is removed again after a failure or abort. */
export async function labUp(request: LabRequest, tools: LabTools): Promise<LabState> {
  checkRequest(request);
  const index = claimLab(tools.root, request.name);
  const tesserad = `${tools.installDir}/bin/tesserad`;
  const lab: LabState = {
    name: request.name,
    index,
    hostCount: request.hostCount,
    managerCount: request.managerCount,
    createdAtMs: tools.clock.now(),
    phase: 'making',
    tesserad: existsSync(tesserad) ? tesserad : '',
    tesseradArgs: request.tesseradArgs,
    path: request.path,
    contextBefore: tools.contexts.currentName(),
  };
  try {
    saveLab(tools.root, lab);
    await startLab(lab, request, tools);
    const done: LabState = { ...lab, phase: 'up' };
    saveLab(tools.root, done);
    return done;
  } catch (error) {
    tools.print(`failed: removing lab ${lab.name}`);
    const lastLine = lastLogLine(tools.root, lab);
    await labDown(lab.name, tools);
    if (tools.signal.aborted) throw new ClusterError('CANCELLED', 'interrupted', { cause: error });
    if (lastLine === '' || !(error instanceof ClusterError)) throw error;
    throw new ClusterError(error.code, `${error.message}; last log line: ${lastLine}`, {
      cause: error,
    });
  }
}

async function startLab(lab: LabState, request: LabRequest, tools: LabTools): Promise<void> {
  writeFileSync(labPaths(tools.root, lab.name).hostsFile, hostsFile(lab.index, lab.hostCount));
  allowForwarding(tools.root);
  await makeBridge(lab);
  const hosts = Array.from({ length: lab.hostCount }, (_, n) => n + 1);
  await mapBounded(hosts, bootWidth, (host) => bootAndWait(lab, host, tools));
  tools.print(`hosts started: ${lab.hostCount}`);
  if (lab.tesserad === '') return;
  const connect = (host: number): Promise<Connection> =>
    tools.connectTo(`unix://${hostPaths(tools.root, lab.name, host).tesseradSocket}`);
  if (request.hasCluster) {
    await formCluster(lab, { ...tools, connect });
    tools.print(`nodes ready: ${lab.hostCount} (managers: ${lab.managerCount})`);
  }
  const context = contextName(lab.name);
  tools.contexts.save({
    name: context,
    host: `unix://${hostPaths(tools.root, lab.name, 1).tesseradSocket}`,
    description: `host1 of lab ${lab.name}`,
  });
  tools.contexts.use(context);
}

async function bootAndWait(lab: LabState, host: number, tools: LabTools): Promise<void> {
  tools.signal.throwIfAborted();
  if (initPid(lab.name, host) === undefined) await bootHost(tools.root, lab, host);
  const paths = hostPaths(tools.root, lab.name, host);
  await waitForSocket(paths.containerdSocket, 30_000);
  if (lab.tesserad !== '') await waitForSocket(paths.tesseradSocket, 30_000);
}

/** The last line in the logs of host1, which usually explains why the lab did not start. */
function lastLogLine(root: string, lab: LabState): string {
  const { dir } = hostPaths(root, lab.name, 1);
  for (const file of ['init.log', 'tesserad.log']) {
    const text = existsSync(`${dir}/${file}`) ? readFileSync(`${dir}/${file}`, 'utf8').trim() : '';
    if (text !== '') return readable(text.split('\n').at(-1) ?? '').slice(0, 300);
  }
  return '';
}

/** The message of a structured log line; other lines are returned unchanged. */
function readable(line: string): string {
  try {
    const { msg, err } = JSON.parse(line) as { msg?: string; err?: string | { message?: string } };
    const why = typeof err === 'string' ? err : err?.message;
    return [msg, why].filter((text) => text !== undefined).join(': ');
  } catch {
    return line;
  }
}

/** Removes the processes, network, cgroups, files and context of a lab. Idempotent. */
export async function labDown(name: string, tools: Omit<LabTools, 'signal'>): Promise<void> {
  checkLabName(name);
  const lab = readLab(tools.root, name);
  const index = lab?.index ?? claimedIndex(tools.root, name);
  const before = lab?.contextBefore;
  killStrays(name);
  await killAll(name);
  await removeNetwork(name, index);
  await removeGroups(name);
  forgetLab(tools.root, name);
  leaveContext(name, before, tools.contexts);
  if (labNames(tools.root).length > 0) return;
  restoreForwarding(tools.root);
  // Another lab may have been created in the meantime, while forwarding was still enabled.
  if (labNames(tools.root).length > 0) allowForwarding(tools.root);
}

/** Removes the context of the lab. If it was the current one, the previous context becomes current. */
function leaveContext(name: string, before: string | undefined, contexts: ContextStore): void {
  const own = contextName(name);
  const wasInUse = contexts.currentName() === own;
  contexts.remove(own);
  if (wasInUse && before !== undefined && contexts.list().some((one) => one.name === before))
    contexts.use(before);
}

/** The names of all labs, including those that have lost their directory but still have cgroups or links. */
export async function allLabs(root: string): Promise<string[]> {
  const names = [...labNames(root), ...labsWithGroups(), ...(await labsWithLinks())];
  return [...new Set(names)].sort();
}

export interface HostStatus {
  readonly host: number;
  readonly isOn: boolean;
}

/** The state of the lab (undefined if damaged) and of its hosts. */
export function labStatus(
  root: string,
  name: string,
): { readonly lab: LabState | undefined; readonly hosts: readonly HostStatus[] } {
  const lab = readLab(root, name);
  const numbers = Array.from({ length: lab?.hostCount ?? 0 }, (_, n) => n + 1);
  return { lab, hosts: numbers.map((host) => ({ host, isOn: initPid(name, host) !== undefined })) };
}

/** Starts the given hosts (default: all) that are off, and waits until their daemons respond. */
export async function startHosts(
  name: string,
  refs: readonly string[],
  tools: LabTools,
): Promise<void> {
  const lab = loadLab(tools.root, name);
  const all = Array.from({ length: lab.hostCount }, (_, n) => hostName(n + 1));
  const hosts = (refs.length > 0 ? refs : all).map((ref) => hostNumber(ref, lab.hostCount));
  allowForwarding(tools.root);
  await makeBridge(lab);
  await mapBounded(hosts, bootWidth, (host) => bootAndWait(lab, host, tools));
}

export const faults = ['kill', 'stop', 'cont', 'cut', 'heal'] as const;
export type Fault = (typeof faults)[number];

/** Injects or clears a fault; see the help of `lab fault`. */
export async function injectFault(
  name: string,
  fault: Fault,
  ref: string,
  tools: LabTools,
): Promise<void> {
  const lab = loadLab(tools.root, name);
  const host = hostNumber(ref, lab.hostCount);
  if (fault === 'kill') {
    await cutPower(name, host);
    // While closed connections keep its network namespace, the host would still answer. Usually the link is gone.
    await cutHost(lab, host).catch(() => undefined);
  } else if (fault === 'cut') await cutHost(lab, host);
  else if (fault === 'stop') await signalTesserad(name, host, 'STOP');
  else if (fault === 'cont') await signalTesserad(name, host, 'CONT');
  else if (initPid(name, host) === undefined) await bootAndWait(lab, host, tools);
  else {
    await healHost(lab, host);
    await signalTesserad(name, host, 'CONT').catch(() => undefined);
  }
}

async function signalTesserad(name: string, host: number, signal: string): Promise<void> {
  const script = `kill -${signal} "$(cat /run/lab/tesserad.pid)"`;
  const [command = '', ...args] = enterCommand(name, host, ['sh', '-c', script]);
  await run(command, args);
}

/** The log files of a host. They may not exist yet. */
export function logFiles(root: string, name: string, ref: string): readonly string[] {
  const lab = loadLab(root, name);
  const { dir } = hostPaths(root, name, hostNumber(ref, lab.hostCount));
  return [`${dir}/init.log`, `${dir}/containerd.log`, `${dir}/tesserad.log`];
}
