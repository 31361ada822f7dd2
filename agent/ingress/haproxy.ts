/** Keeps HAProxy serving the latest state. One loop does everything, so commands and reloads never overlap. */
import { ClusterError, deferred, messageOf, Wakeup } from '#lib';
import type { Clock, Counter, Deferred, Labels, Logger, Metrics, Ms } from '#lib';
import type { HostProblem, ProxySettings } from '#proto';
import {
  addCertificateCommands,
  deletingCommands,
  disablingCommands,
  dropCertificateCommands,
} from './commands.ts';
import { enablingCommands, isSameMap, listLine, placeBackends, placeOf } from './commands.ts';
import {
  baseConfig,
  blamedBackend,
  certificateFile,
  configFile,
  files,
  mapEntries,
  mapLines,
} from './config.ts';
import { DemandWatcher } from './demand-watcher.ts';
import { gatewayCaFile } from './gateway-rules.ts';
import type { HaproxyHost } from './haproxy-host.ts';
import { HaproxyProcess } from './haproxy-process.ts';
import { ListenChecks } from './listen-checks.ts';
import { Planner, taskOfServer } from './plan.ts';
import type { Plan } from './plan.ts';
import { certificateProblem, failureProblem, firstAlert, programProblem } from './problems.ts';
import type { IngressProxy, ProxyState, ProxyStats, RequestCounts } from './proxy-port.ts';
import type { Running } from './read-back.ts';
import { RequestCounter } from './request-counter.ts';

/** How often the process is checked, and a failure retried. */
const checkMs: Ms = 1_000;
const drainPollMs: Ms = 50;
const sampleMs: Ms = 10_000;
const startRetryMs: Ms = 3_000;
const reloadRetryMs: Ms = 30_000;
/** Changes of tasks wait for no more certificates than this. */
const certificatesPerPass = 32;
const problemsMax = 16;
/** Refusals that are not about the certificate: a closed connection, or a command that has timed out and still runs. */
const passingRefusal = /^$|already exists|currently locked|ongoing transaction/i;
const noProxy: ProxyState = { settings: undefined, services: [], endpoints: [], certificates: [] };

export interface HaproxyOptions {
  readonly host: HaproxyHost;
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: Metrics;
}

/** A state, and what follows from it. */
interface Desired {
  readonly state: ProxyState;
  readonly plan: Plan;
  readonly marker: string;
  readonly config: string;
}

export class Haproxy implements IngressProxy {
  onProblems: (() => void) | undefined;
  onDemand: IngressProxy['onDemand'];
  readonly #host: HaproxyHost;
  readonly #clock: Clock;
  readonly #log: Logger;
  readonly #process: HaproxyProcess;
  readonly #planner: Planner;
  readonly #demand: DemandWatcher;
  readonly #listenChecks: ListenChecks;
  readonly #counter = new RequestCounter();
  readonly #loads: Counter;
  readonly #wakeup = new Wakeup();
  readonly #closing = new AbortController();
  readonly #loop: Promise<void>;
  /** Why HAProxy has refused backends and certificates, by name. */
  readonly #rejected = new Map<string, string>();
  readonly #drains = new Map<Deferred<void>, string>();
  #waiting: Deferred<void>[] = [];
  #state: ProxyState | undefined;
  /** As it was applied; `#state` may hold requests for longer. */
  #given: ProxyState | undefined;
  /** Its files are written. */
  #desired: Desired | undefined;
  /** Undefined while it is not known. */
  #running: Running | undefined;
  /** What `#running` reflects completely. */
  #applied: Desired | undefined;
  #reloadedFor: Desired | undefined;
  #isStopped = false;
  /** Until this agent has started or read a process. */
  #isInherited = true;
  /** HAProxy has failed to load one of the files. */
  #distrustsCertificates = false;
  /** A failed start or reload is not repeated before this time. */
  #failure: { readonly problem: HostProblem; readonly retryAt: Ms } | undefined;
  #problems: readonly HostProblem[] = [];
  #sampledAt: Ms = Number.NEGATIVE_INFINITY;
  /** The service of each backend of the running process. */
  #serviceOf = new Map<string, string>();

  constructor({ host, clock, log, metrics }: HaproxyOptions) {
    this.#host = host;
    this.#clock = clock;
    this.#log = log;
    this.#process = new HaproxyProcess(host, clock);
    this.#planner = new Planner(host.digest, host.setup.directory);
    this.#demand = new DemandWatcher({
      host,
      process: this.#process,
      clock,
      log,
      metrics,
      running: () => this.#running,
      onSample: (sample) => this.onDemand?.(sample),
    });
    this.#listenChecks = new ListenChecks({
      clock,
      isListening: (address, port) => host.isListening(address, port),
      isAwaited: (serviceId) => this.#demand.isHolding(serviceId),
      onListening: () => this.#planAgain(),
    });
    const byService = (count: keyof RequestCounts) => (): [Labels, number][] =>
      (this.#state?.services ?? []).map(({ serviceId, name }) => [
        { service: name },
        this.#counter.services.get(serviceId)?.[count] ?? 0,
      ]);
    metrics.observedCounters(
      'tessera_proxy_requests_total',
      'Requests to the routes of a service through this node.',
      ['service'],
      byService('requests'),
    );
    metrics.observedCounters(
      'tessera_proxy_errors_total',
      'Requests to the routes of a service through this node that were answered with status 500 to 599.',
      ['service'],
      byService('errors'),
    );
    metrics.observedGauge(
      'tessera_proxy_up',
      '1 while the proxy of this node runs and answers the agent, otherwise 0.',
      () => (this.#running === undefined ? 0 : 1),
    );
    metrics.observedGauge(
      'tessera_proxy_problems',
      'Routes and certificates that the proxy of this node leaves out, and failures of the proxy itself.',
      () => this.#problems.length,
    );
    this.#loads = metrics.counter(
      'tessera_proxy_loads_total',
      'Starts and reloads of the proxy by the agent.',
      ['kind', 'result'],
    );
    this.#loop = this.#runLoop();
  }

  apply(state: ProxyState): Promise<void> {
    this.#given = state;
    this.#planAgain();
    return this.#nextPass();
  }

  async drained(taskId: string, signal: AbortSignal): Promise<void> {
    if (signal.aborted || this.#closing.signal.aborted) return;
    const drain = deferred<void>();
    const end = (): void => drain.resolve();
    signal.addEventListener('abort', end);
    this.#drains.set(drain, taskId);
    this.#wakeup.trigger();
    await drain.promise;
    this.#drains.delete(drain);
    signal.removeEventListener('abort', end);
  }

  problems(): readonly HostProblem[] {
    return this.#problems.slice(0, problemsMax);
  }

  async stats(): Promise<ProxyStats> {
    this.#sampledAt = Number.NEGATIVE_INFINITY;
    await this.#nextPass();
    return { services: new Map(this.#counter.services), tasks: new Map(this.#counter.tasks) };
  }

  leave(): Promise<void> {
    return this.apply(noProxy);
  }

  async close(): Promise<void> {
    this.#closing.abort();
    this.#wakeup.trigger();
    await Promise.all([this.#loop, this.#demand.close()]);
    this.#listenChecks.clear();
  }

  #planAgain(): void {
    if (this.#given !== undefined) {
      this.#state = this.#listenChecks.withLastingHolds(this.#given);
      this.#demand.follow(this.#state);
    }
    this.#wakeup.trigger();
  }

  #nextPass(): Promise<void> {
    if (this.#closing.signal.aborted) return Promise.resolve();
    const pass = deferred<void>();
    this.#waiting.push(pass);
    this.#wakeup.trigger();
    return pass.promise;
  }

  async #runLoop(): Promise<void> {
    const { signal } = this.#closing;
    let hasFailed = false;
    while (!signal.aborted) {
      const delayMs = this.#drains.size > 0 ? drainPollMs : checkMs;
      const timer = this.#isStopped
        ? undefined
        : this.#clock.after(delayMs, () => this.#wakeup.trigger());
      await this.#wakeup.wait(signal).catch(() => undefined);
      timer?.cancel();
      if (signal.aborted) break;
      const waiting = this.#waiting.splice(0);
      let isDone: boolean;
      let failure: HostProblem | undefined;
      try {
        isDone = await this.#pass();
        hasFailed = false;
      } catch (error) {
        // The process may have been replaced in the middle: the first retry, after a read-back, is immediate.
        this.#running = undefined;
        isDone = hasFailed;
        hasFailed = true;
        if (isDone) failure = failureProblem(messageOf(error));
        else this.#log.warn('updating the proxy failed', { err: messageOf(error) });
      }
      if (isDone) {
        this.#report(failure ?? this.#failure?.problem);
        for (const pass of waiting) pass.resolve();
      } else {
        this.#waiting = [...waiting, ...this.#waiting];
        this.#wakeup.trigger();
      }
    }
    for (const one of [...this.#waiting, ...this.#drains.keys()]) one.resolve();
  }

  /** False if there is more to do at once. */
  async #pass(): Promise<boolean> {
    const state = this.#state;
    if (state?.settings?.isEnabled !== true) {
      if (state !== undefined && !this.#isStopped) await this.#stop();
      for (const drain of this.#drains.keys()) drain.resolve();
      return true;
    }
    this.#isStopped = false;
    // A retry begins with new files.
    if (this.#failure !== undefined && this.#clock.now() >= this.#failure.retryAt)
      this.#desired = undefined;
    const desired =
      this.#desired?.state === state
        ? this.#desired
        : await this.#writeFiles(state, state.settings);
    if (!this.#host.isRunning()) {
      this.#isInherited = false;
      if (this.#running !== undefined) this.#failure = undefined;
      this.#running = undefined;
      await this.#start(desired);
      if (this.#desired === undefined) return false;
      if (this.#failure !== undefined) {
        for (const drain of this.#drains.keys()) drain.resolve();
        return true;
      }
    }
    if (this.#running === undefined || this.#running.pid !== (await this.#process.workerPid())) {
      this.#running = await this.#process.readBack();
      this.#applied = undefined;
      this.#serviceOf = new Map();
      this.#demand.sampleSoon();
      if (this.#isInherited) {
        this.#counter.skip(this.#running.pid, await this.#process.stat());
        this.#isInherited = false;
        if (this.#listenChecks.inherit(this.#running)) {
          this.#planAgain();
          return false;
        }
      }
    }
    const running = this.#running;
    const isDone = this.#applied === desired || (await this.#update(desired, running));
    if (this.#running !== running) return false;
    await this.#endDrains(running);
    if (isDone && this.#clock.now() - this.#sampledAt >= sampleMs) {
      await this.#sample(running);
      this.#counter.keep(state);
      for (const command of deletingCommands(desired.plan, running))
        await this.#process.attempt([command]);
    }
    return isDone;
  }

  /**
   * Before any command, so that a process that systemd restarts never has older rules than the one before it. Backends are
   * named by their rules, so a map and a configuration that do not belong together answer 503.
   */
  async #writeFiles(state: ProxyState, settings: ProxySettings): Promise<Desired> {
    const host = this.#host;
    const whole = this.#planner.plan(state, this.#rejected);
    const plan = this.#listenChecks.admit(whole, this.#demand.serviceIds);
    const base = baseConfig(host.setup, settings);
    const marker = `base_${host.digest(base + host.setup.lua)}`;
    const config = configFile(host.setup, base, marker, plan);
    if (this.#desired === undefined) {
      await host.prepare();
      host.write(files.lua, host.setup.lua);
      if (!host.list().includes(files.list)) host.write(files.list, '');
    }
    for (const { gateway } of state.services)
      if (gateway !== undefined) host.write(gatewayCaFile, Buffer.from(gateway.caPem).toString());
    host.write(files.map, mapLines(mapEntries(plan, (name) => name)).join(''));
    host.write(files.config, config);
    this.#desired = { state, plan, marker, config };
    return this.#desired;
  }

  async #start(desired: Desired): Promise<void> {
    if (this.#failure !== undefined && this.#clock.now() < this.#failure.retryAt) return;
    const unfit = programProblem(await this.#host.banner());
    if (!this.#distrustsCertificates && this.#certificateFiles().size === 0) {
      // After a reboot, this is several times faster than commands.
      const all = [...desired.plan.certificates.values()];
      for (const { name, pem } of all) this.#host.write(certificateFile(name), pem);
      this.#writeList(new Map(all.map(({ name, filters }) => [name, filters])));
    }
    const errors = unfit === undefined ? await this.#host.start() : '';
    this.#loads.inc({ kind: 'start', result: errors === undefined ? 'ok' : 'failed' });
    this.#failure = undefined;
    if (errors === undefined) this.#log.info('proxy started');
    else if (!this.#leaveOut(desired, errors))
      this.#failure = {
        problem: unfit ?? failureProblem(errors),
        retryAt: this.#clock.now() + startRetryMs,
      };
  }

  /** Whether the errors name a part that the next attempt can do without. */
  #leaveOut({ config, plan }: Desired, errors: string): boolean {
    const alert = firstAlert(errors);
    const backend = blamedBackend(config, alert);
    if (backend !== undefined && plan.backends.has(backend))
      // Its message may quote a password hash or a header.
      this.#rejected.set(backend, 'HAProxy rejects its options');
    else if (/crt-list|\.pem\b/.test(errors) && this.#certificateFiles().size > 0) {
      // The certificates are then added one by one, which shows the one to blame.
      this.#writeList(new Map());
      this.#distrustsCertificates = true;
      this.#running = undefined;
    } else return false;
    this.#desired = undefined;
    return true;
  }

  /** False if there is more to do at once. */
  async #update(desired: Desired, running: Running): Promise<boolean> {
    const { plan, marker } = desired;
    const isOutdated = placeBackends(plan, running).length > 0 || !running.backends.has(marker);
    if (!isOutdated) this.#failure = undefined;
    else if (
      this.#clock.now() >= (this.#failure?.retryAt ?? 0) &&
      (await this.#reload(desired, running))
    )
      return false;
    // Routes whose rules the process lacks answer 503.
    await this.#process.run(enablingCommands(plan, running));
    const entries = mapEntries(plan, (name) => placeOf(running, name));
    if (!isSameMap(entries, running.map)) await this.#process.replaceMap(entries);
    running.map = entries;
    await this.#process.run(disablingCommands(plan, running));
    for (const { name, serviceId } of plan.backends.values())
      this.#serviceOf.set(placeOf(running, name) ?? '', serviceId);
    if (!(await this.#updateCertificates(plan, running))) return false;
    this.#applied = desired;
    return true;
  }

  /** Whether the pass has to begin again. */
  async #reload(desired: Desired, running: Running): Promise<boolean> {
    await this.#sample(running);
    // Somebody else has changed the files if their reload has not helped.
    const isFutile = this.#reloadedFor === desired;
    const isReloaded = !isFutile && (await this.#process.reload());
    this.#reloadedFor = isReloaded ? desired : undefined;
    this.#loads.inc({ kind: 'reload', result: isReloaded ? 'ok' : 'failed' });
    this.#failure = undefined;
    if (isReloaded) {
      this.#log.info('proxy reloaded');
      this.#running = undefined;
      return true;
    }
    const errors = await this.#host.check();
    if (this.#leaveOut(desired, errors)) return true;
    const problem = failureProblem(
      errors.includes('[ALERT]') ? errors : 'the reload of HAProxy has failed',
    );
    this.#failure = { problem, retryAt: this.#clock.now() + reloadRetryMs };
    return false;
  }

  /** A certificate goes into the files once HAProxy has accepted it: any other would keep it from reloading. */
  async #updateCertificates({ certificates }: Plan, running: Running): Promise<boolean> {
    const { directory } = this.#host.setup;
    const missing = [...certificates.values()].filter(
      ({ name }) => !running.certificates.has(name) && !this.#rejected.has(name),
    );
    for (const certificate of missing.slice(0, certificatesPerPass)) {
      const { name, filters, pem } = certificate;
      const refusal = await this.#process.attempt(addCertificateCommands(directory, certificate));
      if (refusal === undefined) {
        this.#host.write(certificateFile(name), pem);
        running.certificates.set(name, filters);
        continue;
      }
      // A process that has been replaced refuses good certificates too.
      if (running.pid !== (await this.#process.workerPid())) return false;
      await this.#process.run(dropCertificateCommands(directory, name));
      if (passingRefusal.test(refusal))
        throw new ClusterError(
          'UNAVAILABLE',
          `HAProxy has not taken a certificate: ${refusal || 'no answer'}`,
        );
      this.#rejected.set(name, refusal.replaceAll(/ ?'?\/\S+\.pem'?/g, ''));
    }
    const isDone = missing.length <= certificatesPerPass;
    // A name keeps its certificate until a usable one replaces it.
    const wanted = new Set(this.#state?.certificates.map(({ host }) => host));
    for (const { name, filters } of certificates.values())
      if (running.certificates.has(name)) wanted.delete(filters[0] ?? '');
    const stale = [...running.certificates].filter(
      ([name, [host = '']]) => !certificates.has(name) && !wanted.has(host),
    );
    for (const [name] of stale) {
      await this.#process.run(dropCertificateCommands(directory, name));
      running.certificates.delete(name);
    }
    if (missing.length + stale.length > 0 || this.#applied === undefined) {
      // The agent before this one may have ended between a command and its file.
      const present = this.#certificateFiles();
      for (const { name, pem } of certificates.values())
        if (running.certificates.has(name) && !present.has(certificateFile(name)))
          this.#host.write(certificateFile(name), pem);
      this.#writeList(running.certificates);
    }
    return isDone;
  }

  #certificateFiles(): Set<string> {
    return new Set(this.#host.list().filter((name) => name.endsWith('.pem')));
  }

  #writeList(certificates: Running['certificates']): void {
    const unused = this.#certificateFiles();
    const listed = [...certificates].filter(([name]) => unused.delete(certificateFile(name)));
    this.#host.write(
      files.list,
      listed.map(([name, filters]) => listLine(this.#host.setup.directory, name, filters)).join(''),
    );
    for (const name of unused) this.#host.remove(name);
  }

  async #endDrains(running: Running): Promise<void> {
    if (this.#drains.size === 0) return;
    const disabled = new Set(this.#drains.values());
    for (const servers of running.backends.values())
      for (const [server, { isEnabled }] of servers)
        if (isEnabled) disabled.delete(taskOfServer(server));
    if (disabled.size === 0) return;
    const idle = disabled.difference(await this.#process.busy(disabled, running));
    for (const [drain, taskId] of this.#drains) if (idle.has(taskId)) drain.resolve();
  }

  async #sample(running: Running): Promise<void> {
    this.#sampledAt = this.#clock.now();
    this.#counter.take(running.pid, await this.#process.stat(), this.#serviceOf);
  }

  async #stop(): Promise<void> {
    this.#running = undefined;
    this.#desired = undefined;
    this.#failure = undefined;
    this.#distrustsCertificates = false;
    this.#rejected.clear();
    this.#listenChecks.clear();
    await this.#host.stop();
    this.#isStopped = true;
    this.#log.info('proxy stopped');
  }

  #report(failure: HostProblem | undefined): void {
    const plan = this.#desired?.plan;
    const problems = [...(failure === undefined ? [] : [failure]), ...(plan?.problems ?? [])];
    for (const [name, reason] of this.#rejected) {
      const host = plan?.certificates.get(name)?.filters[0];
      if (host !== undefined) problems.push(certificateProblem(host, reason));
    }
    const known = new Set(this.#problems.map(({ what }) => what));
    const added = problems.filter(({ what }) => !known.has(what));
    if (added.length === 0 && problems.length === this.#problems.length) return;
    for (const { what, remedy } of added.slice(0, problemsMax))
      this.#log.error('proxy problem', { what, remedy });
    this.#problems = problems;
    this.onProblems?.();
  }
}
