/** Jobs in an `OrchestrationWorld`: services as the control API stores them, and what their tasks did. */
import { JobConfig, JobRunState, JobSchedule, ReplicatedJobMode, TaskState } from '#proto';
import type { JobRun, JobStatus, Service, ServiceSpec, Task } from '#proto';
import { withJobStatus } from '#manager/leader/orchestrator/job-runs';
import { OrchestrationWorld, aServiceOf } from './orchestration.ts';
import type { ServiceShape } from './orchestration.ts';

export interface JobShape extends ServiceShape {
  readonly completions?: number;
  readonly maxConcurrent?: number;
  readonly job?: Partial<JobConfig>;
  readonly schedule?: Partial<JobSchedule>;
}

export function jobSpec(id: string, shape: JobShape): ServiceSpec | undefined {
  const { completions = 1, maxConcurrent = 0, job = {}, schedule } = shape;
  const replicatedJob = ReplicatedJobMode.create({ completions, maxConcurrent });
  const config = JobConfig.create({
    ...job,
    ...(schedule === undefined ? {} : { schedule: JobSchedule.create(schedule) }),
  });
  const mode =
    shape.isGlobal === true
      ? ({ kind: 'globalJob', globalJob: {} } as const)
      : ({ kind: 'replicatedJob', replicatedJob } as const);
  return aServiceOf(id, { ...shape, spec: { mode, job: config, ...shape.spec } }).spec;
}

export class JobWorld extends OrchestrationWorld {
  async createJob(id: string, shape: JobShape = {}): Promise<void> {
    const made: Service = { ...aServiceOf(id), spec: jobSpec(id, shape) };
    await this.createService(withJobStatus(made, undefined, this.clock.now()));
  }

  /** Updates the job as a user would. */
  async updateJob(id: string, shape: JobShape): Promise<void> {
    await this.changeService(id, (present) => {
      const specVersion = present.specVersion + 1;
      const next = { ...present, specVersion, spec: jobSpec(id, shape) };
      return withJobStatus(next, present, this.clock.now());
    });
  }

  /** Tasks complete this long after their start. */
  completeAfter(afterMs: number): void {
    this.agents.fate = () => ({ afterMs, state: TaskState.COMPLETE });
  }

  status(id: string): JobStatus {
    const status = this.service(id)?.jobStatus;
    if (status === undefined) throw new Error(`${id} is not a job`);
    return status;
  }

  run(id: string, number = this.status(id).lastRun): JobRun | undefined {
    return this.status(id).runs.find((run) => run.number === number);
  }

  untilOver(id: string, number: number, withinMs = 60_000): Promise<void> {
    const isOver = (): boolean => {
      const state = this.run(id, number)?.state;
      return state !== undefined && state !== JobRunState.RUNNING;
    };
    return this.clock.until(isOver, withinMs, `run ${number} of ${id} is over`);
  }

  /** Slots or nodes of the completed tasks of a run, in order. */
  completed(id: string, run: number): readonly string[] {
    return this.tasks(id)
      .filter((task) => task.jobRun === run && task.status?.state === TaskState.COMPLETE)
      .map((task) => (task.slot > 0 ? String(task.slot) : task.nodeId))
      .toSorted();
  }

  /** Tasks that run or are about to. */
  active(id: string): readonly Task[] {
    return this.tasks(id).filter(
      (task) =>
        (task.status?.state ?? 0) < TaskState.COMPLETE && task.desiredState <= TaskState.COMPLETE,
    );
  }
}
