/** Asks nodes to run restic, and the command before a backup. */
import { ClusterError, hasCode } from '#lib';
import type { Clock, Ms } from '#lib';
import { WorkBackupCommand, WorkDown, WorkRestic } from '#proto';
import type { BackupArchive, Task, Volume } from '#proto';
import { shortDuration } from '#spec/units';
import { firstAnswer } from '../base/agent-requests/first-answer.ts';
import { printable } from '../base/agent-requests/index.ts';
import type { AgentExchange, AgentRequestRouter } from '../base/agent-requests/index.ts';
import type { ResticJob } from './restic-repositories.ts';

/** For starting and killing the command. */
const commandSlackMs: Ms = 60_000;

/** The number of bytes that have been added to the repository, and at the end the backups that were listed or written. */
export type ResticProgress = number | readonly BackupArchive[];

export interface BackupRequests {
  /** Leaving the iteration stops restic. */
  restic(job: ResticJob, signal: AbortSignal): AsyncIterable<ResticProgress>;
  /** RUNTIME_ERROR if the volume's command fails. What it printed may be secret, and is only in the detail `output`. */
  runCommand(volume: Volume, task: Task, signal: AbortSignal): Promise<void>;
}

export async function resultOf(
  progress: AsyncIterable<ResticProgress>,
): Promise<readonly BackupArchive[]> {
  let archives: readonly BackupArchive[] = [];
  for await (const step of progress) if (typeof step !== 'number') archives = step;
  return archives;
}

export const commandOutputOf = (error: unknown): string =>
  (error instanceof ClusterError ? error.details['output'] : undefined) ?? '';

const pass = (to: AgentExchange, chunk: Uint8Array): Promise<void> =>
  to.send(WorkDown.create({ body: { kind: 'chunk', chunk } }));

export function backupRequests(work: AgentRequestRouter, clock: Clock): BackupRequests {
  return {
    async *restic({ nodeId, host, folderNodeId, repository, action }, signal) {
      signal.throwIfAborted();
      const isRemote = folderNodeId !== '' && folderNodeId !== nodeId;
      using cleanup = new DisposableStack();
      const open = (...request: Parameters<AgentRequestRouter['request']>): AgentExchange =>
        cleanup.adopt(work.request(...request), (exchange) => exchange.cancel());
      const folder = isRemote
        ? open(folderNodeId, { kind: 'serveRepository', serveRepository: repository.directory })
        : undefined;
      const restic = WorkRestic.create({ repository: { ...repository, isRemote }, action });
      const runner = open(nodeId, { kind: 'restic', restic });
      const cancel = (): void => runner.cancel(new ClusterError('CANCELLED', 'restic was stopped'));
      signal.addEventListener('abort', cancel, { once: true });
      cleanup.defer(() => signal.removeEventListener('abort', cancel));
      const answerCalls = async (from: AgentExchange): Promise<void> => {
        for await (const answer of from.answers)
          if (answer.kind === 'volumeChunk') await pass(runner, answer.volumeChunk);
      };
      if (folder !== undefined)
        answerCalls(folder).catch((error: unknown) => runner.cancel(error as ClusterError));
      let archives: readonly BackupArchive[] | undefined;
      try {
        for await (const answer of runner.answers)
          if (answer.kind === 'volumeReady') yield answer.volumeReady.copiedBytes;
          else if (answer.kind === 'backupArchives') ({ archives } = answer.backupArchives);
          else if (answer.kind === 'volumeChunk' && folder !== undefined)
            await pass(folder, answer.volumeChunk);
      } catch (error) {
        if (!hasCode(error, 'UNIMPLEMENTED')) throw error;
        throw new ClusterError('UNIMPLEMENTED', `node ${host}: ${(error as Error).message}`);
      }
      if (archives === undefined)
        throw new ClusterError('UNAVAILABLE', `node ${host} did not answer`);
      yield archives;
    },

    async runCommand({ spec }, task, signal) {
      const { command = '', commandTimeoutMs: timeoutMs = 0 } = spec?.backup ?? {};
      const request = { taskId: task.id, volumeName: spec?.name ?? '', command, timeoutMs };
      const answer = await firstAnswer(
        { work, clock },
        task.nodeId,
        { kind: 'backupCommand', backupCommand: WorkBackupCommand.create(request) },
        { what: 'the backup command', timeoutMs: timeoutMs + commandSlackMs, signal },
      );
      if (answer?.kind !== 'backupCommandResult')
        throw new ClusterError('UNAVAILABLE', 'the node did not run the backup command');
      const { exitCode, isTimedOut, output } = answer.backupCommandResult;
      if (exitCode === 0 && !isTimedOut) return;
      const how = isTimedOut
        ? `was killed after ${shortDuration(timeoutMs)} (--backup-command-timeout)`
        : `exited with ${exitCode}`;
      throw new ClusterError(
        'RUNTIME_ERROR',
        `the backup command in service ${task.serviceName} ${how}`,
        { details: { output: printable(output) } },
      );
    },
  };
}
