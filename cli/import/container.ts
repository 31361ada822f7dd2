/** The container of a Swarm service as Compose attributes, except for what refers to other objects. */
import { variablesOf } from '#spec/compose/convert/container-env';
import type { DockerContainer } from '#gateway/docker/specs/index';
import { ContainerSpec } from '#proto';
import type { TaskSpec } from '#proto';
import type { ComposeHealthcheck, ComposeService, TextMap } from '#spec/compose/index';
import { compact, durationOf, givenDuration, labelsOf } from './values.ts';
import type { Note } from './values.ts';

/** In Swarm every value is a template; in a Compose file, only one that refers to the service, node or task. */
function environmentOf({ env }: ContainerSpec, note: Note): TextMap {
  const variables = new Map<string, string>();
  for (const line of env) {
    const [, name = line, value] = /^([^=]*)=(.*)$/s.exec(line) ?? [];
    if (value === undefined) {
      // Compose would take the value from the shell of whoever deploys.
      variables.delete(name);
      note(`variable ${name} has no value and is left out: the image's value applies`);
      continue;
    }
    const written = [value, value.replaceAll('{{"{{"}}', '{{')].find(
      (one) => variablesOf({ [name]: one })[0] === line,
    );
    if (written === undefined)
      note(`variable ${name} has a template that is not evaluated here: write its result`);
    variables.set(name, written ?? value);
  }
  return Object.fromEntries(variables);
}

export function containerOf(task: TaskSpec, given: DockerContainer, note: Note): ComposeService {
  const [container = ContainerSpec.create()] = task.containers;
  const { health, security, stopGracePeriodMs: graceMs } = container;
  return compact<ComposeService>({
    image: container.image,
    entrypoint: container.command,
    command: container.args,
    environment: environmentOf(container, note),
    labels: labelsOf(container.labels),
    hostname: task.hostname,
    working_dir: container.workingDirectory,
    user: container.user,
    group_add: container.groups,
    init: container.hasInit,
    tty: container.tty,
    stdin_open: given.OpenStdin,
    read_only: container.isReadOnly,
    stop_signal: container.stopSignal,
    stop_grace_period: graceMs === undefined ? undefined : durationOf(graceMs),
    healthcheck: compact<ComposeHealthcheck>({
      test: given.Healthcheck?.Test,
      interval: givenDuration(health?.intervalMs),
      timeout: givenDuration(health?.timeoutMs),
      retries: health?.retries,
      start_period: givenDuration(health?.startPeriodMs),
      start_interval: givenDuration(health?.startIntervalMs),
    }),
    cap_add: container.capabilityAdd,
    cap_drop: container.capabilityDrop,
    security_opt: [
      ...(security?.noNewPrivileges ? ['no-new-privileges'] : []),
      ...(security?.isSeccompUnconfined ? ['seccomp=unconfined'] : []),
      ...(security?.apparmorProfile ? [`apparmor=${security.apparmorProfile}`] : []),
    ],
    sysctls: container.sysctls,
    ulimits: Object.fromEntries(container.ulimits.map(({ name, ...limits }) => [name, limits])),
    oom_score_adj: container.oomScoreAdj || undefined,
    dns: task.dns?.nameservers,
    dns_search: task.dns?.search,
    dns_opt: task.dns?.options,
    extra_hosts: task.hosts.map((host) => host.replace(':', '=')),
  });
}
