/** The container of a Swarm service as Compose attributes, except for what refers to other objects. */
import { variablesOf } from '#spec/compose/convert/container-env';
import type { ComposeHealthcheck, ComposeService, TextMap } from '#spec/compose/index';
import type { Fields } from './fields.ts';
import { compact, durationIn, durationOf, labelsOf } from './values.ts';
import type { Note } from './values.ts';

/** In Swarm every value is a template; in a Compose file, only one that refers to the service, node or task. */
function environmentOf(container: Fields, note: Note): TextMap {
  const variables = new Map<string, string>();
  for (const line of container.texts('Env')) {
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

function healthOf(check: Fields): ComposeHealthcheck {
  return compact<ComposeHealthcheck>({
    test: check.texts('Test'),
    interval: durationIn(check, 'Interval'),
    timeout: durationIn(check, 'Timeout'),
    retries: check.number('Retries') || undefined,
    start_period: durationIn(check, 'StartPeriod'),
    start_interval: durationIn(check, 'StartInterval'),
  });
}

function securityOf(privileges: Fields): readonly string[] {
  const seccomp = privileges.struct('Seccomp');
  const appArmor = privileges.struct('AppArmor');
  // Containers have no SELinux labels. A custom seccomp profile stays unread, and gets a note.
  privileges.struct('SELinuxContext').skip(['Disable']);
  return [
    ...(privileges.flag('NoNewPrivileges') ? ['no-new-privileges'] : []),
    ...(seccomp.text('Mode') === 'unconfined' ? ['seccomp=unconfined'] : []),
    ...(appArmor.text('Mode') === 'disabled' ? ['apparmor=unconfined'] : []),
  ];
}

/** From lines of /etc/hosts. */
const hostsOf = (container: Fields): readonly string[] =>
  container.texts('Hosts').flatMap((line) => {
    const [address, ...names] = line.trim().split(/\s+/);
    return names.map((name) => `${name}=${address}`);
  });

export function containerOf(container: Fields, note: Note): ComposeService {
  const dns = container.struct('DNSConfig');
  const graceNs = container.number('StopGracePeriod');
  container.skip(['Isolation'], ['default']);
  return compact<ComposeService>({
    image: container.text('Image'),
    entrypoint: container.texts('Command'),
    command: container.texts('Args'),
    environment: environmentOf(container, note),
    labels: labelsOf(container),
    hostname: container.text('Hostname'),
    working_dir: container.text('Dir'),
    user: container.text('User'),
    group_add: container.texts('Groups'),
    init: container.flag('Init'),
    tty: container.flag('TTY'),
    stdin_open: container.flag('OpenStdin'),
    read_only: container.flag('ReadOnly'),
    stop_signal: container.text('StopSignal'),
    stop_grace_period: graceNs === undefined ? undefined : durationOf(graceNs),
    healthcheck: healthOf(container.struct('Healthcheck')),
    cap_add: container.texts('CapabilityAdd'),
    cap_drop: container.texts('CapabilityDrop'),
    security_opt: securityOf(container.struct('Privileges')),
    sysctls: container.map('Sysctls'),
    ulimits: Object.fromEntries(
      container
        .list('Ulimits')
        .map((one) => [
          one.text('Name'),
          { soft: one.number('Soft') ?? 0, hard: one.number('Hard') ?? 0 },
        ]),
    ),
    oom_score_adj: container.number('OomScoreAdj') || undefined,
    dns: dns.texts('Nameservers'),
    dns_search: dns.texts('Search'),
    dns_opt: dns.texts('Options'),
    extra_hosts: hostsOf(container),
  });
}
