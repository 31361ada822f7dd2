/** Flags of `service create` and `update` for processes, isolation and devices, and unsupported docker flags. */
import test from 'ava';
import { Command } from 'commander';
import type { ServiceSpec } from '#proto';
import { UsageError } from '#lib';
import { specFromFlags, changedSpec } from '#cli/service/flag-spec';
import { addServiceFlags } from '#cli/service/service-flags';

const sources = { env: {}, readFile: () => '' };
const create = (flags: Record<string, unknown>): ServiceSpec =>
  specFromFlags('busybox', [], flags, sources);
const container = (spec: ServiceSpec) => spec.task?.containers[0];
const usage = { instanceOf: UsageError };

const full = create({
  init: true,
  privileged: true,
  memorySwap: '1g',
  oomScoreAdj: '-5',
  ulimit: ['nofile=10:50', 'core=-1'],
  device: ['/dev/fuse', '/dev/sda:/dev/disk:r', '/dev/sdb:rw'],
  securityOpt: [
    'no-new-privileges',
    'seccomp=unconfined',
    'apparmor=mine',
    'systempaths=unconfined',
  ],
});

test('every flag sets its field', (t) => {
  t.like(container(full), { hasInit: true, isPrivileged: true, oomScoreAdj: -5 });
  t.is(full.task?.resources?.memorySwapBytes, 1 << 30);
  t.deepEqual(container(full)?.ulimits, [
    { name: 'nofile', soft: 10, hard: 50 },
    { name: 'core', soft: -1, hard: -1 },
  ]);
  t.deepEqual(container(full)?.devices, [
    { source: '/dev/fuse', target: '', access: '' },
    { source: '/dev/sda', target: '/dev/disk', access: 'r' },
    { source: '/dev/sdb', target: '', access: 'rw' },
  ]);
  t.deepEqual(container(full)?.security, {
    noNewPrivileges: true,
    isNonRoot: false,
    isSeccompUnconfined: true,
    apparmorProfile: 'mine',
    areSystemPathsUnconfined: true,
  });
});

test('update reverts each of them', (t) => {
  const changed = changedSpec(
    full,
    {
      memorySwap: '0',
      ulimitRm: ['core'],
      deviceRm: ['/dev/sda'],
      securityOptRm: ['seccomp', 'apparmor=mine'],
      securityOptAdd: ['no-new-privileges=false'],
    },
    {},
  );
  t.false(Object.hasOwn(changed.task?.resources ?? {}, 'memorySwapBytes'));
  t.deepEqual(
    container(changed)?.ulimits.map(({ name }) => name),
    ['nofile'],
  );
  t.deepEqual(
    container(changed)?.devices.map(({ source }) => source),
    ['/dev/fuse', '/dev/sdb'],
  );
  t.deepEqual(container(changed)?.security, {
    noNewPrivileges: false,
    isNonRoot: false,
    isSeccompUnconfined: false,
    apparmorProfile: '',
    areSystemPathsUnconfined: true,
  });
});

const wrong: readonly (readonly [Record<string, unknown>, RegExp])[] = [
  [{ ulimit: ['nofile'] }, /--ulimit 'nofile': use NAME=SOFT\[:HARD\]/],
  [{ device: ['vendor.com/gpu=all'] }, /--device .*: use \/dev\/PATH/],
  [{ securityOpt: ['seccomp=/profile.json'] }, /custom profiles are not supported/],
  [{ securityOpt: ['label=type:web'] }, /SELinux labels are not supported/],
  [{ securityOpt: ['no-new-privs'] }, /use one of no-new-privileges, seccomp/],
  [{ oomScoreAdj: '2000' }, /-1000 to 1000/],
];

test('an invalid value is an error that shows the correct form', (t) => {
  for (const [flags, message] of wrong)
    t.regex(t.throws(() => create(flags), usage).message, message);
});

/** Names of docker's flags, without those that the command itself adds. */
const ofServiceCreate = `
  cap-add cap-drop config constraint container-label credential-spec dns dns-option dns-search endpoint-mode entrypoint
  env generic-resource group health-cmd health-interval health-retries health-start-interval health-start-period
  health-timeout host hostname init isolation label limit-cpu limit-memory limit-pids log-driver log-opt max-concurrent
  memory-swap memory-swappiness mount network no-healthcheck oom-score-adj placement-pref publish read-only replicas
  replicas-max-per-node reserve-cpu reserve-memory restart-condition restart-delay restart-max-attempts restart-window
  rollback-delay rollback-failure-action rollback-max-failure-ratio rollback-monitor rollback-order rollback-parallelism
  secret stop-grace-period stop-signal sysctl tty ulimit update-delay update-failure-action update-max-failure-ratio
  update-monitor update-order update-parallelism user workdir`;
const ofRun = `
  add-host annotation attach blkio-weight cap-add cap-drop cgroup-parent cgroupns cidfile cpu-period cpu-quota cpu-shares
  cpus cpuset-cpus cpuset-mems device device-cgroup-rule device-read-bps device-read-iops device-write-bps
  device-write-iops dns dns-option dns-search domainname entrypoint env expose gpus health-cmd hostname init interactive ip
  ip6 ipc isolation label label-file link log-driver log-opt mac-address memory memory-reservation memory-swap mount
  network network-alias no-healthcheck oom-kill-disable oom-score-adj pid pids-limit platform privileged publish publish-all
  pull read-only restart rm runtime security-opt shm-size stop-signal stop-timeout storage-opt sysctl tmpfs tty ulimit user
  userns uts volume volume-driver volumes-from workdir`;

test("each of docker's flags works, or says what to use instead", (t) => {
  const command = new Command().exitOverride();
  addServiceFlags(command, 'create');
  for (const name of `${ofServiceCreate} ${ofRun}`.trim().split(/\s+/)) {
    const option = command.options.find(({ long }) => long === `--${name}`);
    t.truthy(option, `--${name} is an unknown option`);
    if (option?.hidden !== true || option.negate) continue;
    const parse = () =>
      command.parse([`--${name}`, ...(option.required ? ['x'] : [])], { from: 'user' });
    t.regex(t.throws(parse, usage).message, new RegExp(`^--${name} is not supported: \\S`));
  }
  t.false(command.helpInformation().includes('--cpus'));
});
