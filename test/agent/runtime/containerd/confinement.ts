import test from 'ava';
import { ClusterError, allCapabilities, defaultCapabilities } from '#lib';
import { SecurityOptions } from '#proto';
import type { ContainerPlan } from '#agent';
import { defaultProfile } from '#agent/runtime/containerd/oci/apparmor';
import { confinementOf } from '#agent/runtime/containerd/oci/confinement';
import { processLimits } from '#agent/runtime/containerd/oci/process-limits';
import { seccompProfile } from '#agent/runtime/containerd/oci/seccomp';
import { allowedSyscalls } from '#agent/runtime/containerd/oci/seccomp-syscalls';
import { emptyPlan } from '#test/_support/container-plan';

const host = {
  arch: 'x64',
  hasSeccomp: true,
  apparmorProfile: 'own',
  capabilities: allCapabilities,
  maskedPaths: ['/sys/hot'],
};
const confined = (init: Partial<ContainerPlan> = {}, around: Partial<typeof host> = {}) =>
  confinementOf({ ...emptyPlan, ...init }, { ...host, ...around });
const security = (options: Partial<SecurityOptions>) => ({
  security: SecurityOptions.create(options),
});

/** The action for each system call by name; "maybe" if it depends on arguments. */
function verdict(name: string, capabilities: readonly string[], arch = 'x64'): string {
  const rules = (seccompProfile(capabilities, arch)?.syscalls ?? []).filter(({ names }) =>
    names.includes(name),
  );
  if (rules.some(({ action, args }) => action === 'SCMP_ACT_ALLOW' && args === undefined))
    return 'allowed';
  return rules.some(({ action }) => action === 'SCMP_ACT_ALLOW') ? 'maybe' : 'refused';
}

test('the default seccomp profile allows the same system calls as Docker', (t) => {
  const allowed =
    'ptrace process_vm_readv statmount listmount map_shadow_stack uretprobe recv send mseal arch_prctl';
  const refused =
    'mount umount2 bpf init_module setns unshare reboot keyctl add_key userfaultfd io_uring_setup ' +
    'perf_event_open kcmp pidfd_getfd process_madvise lsm_list_modules pivot_root swapon clone3 chroot_x ' +
    'sync_file_range2 get_mempolicy acct';
  for (const name of allowed.split(' ')) t.is(verdict(name, defaultCapabilities), 'allowed', name);
  for (const name of refused.split(' ')) t.is(verdict(name, defaultCapabilities), 'refused', name);
  for (const name of ['clone', 'personality', 'socket'])
    t.is(verdict(name, defaultCapabilities), 'maybe', name);
  t.is(verdict('sync_file_range2', [], 'arm64'), 'allowed');
  t.is(verdict('modify_ldt', [], 'arm64'), 'refused');
  t.is(new Set(allowedSyscalls).size, allowedSyscalls.length);
});

test('AF_ALG and AF_VSOCK sockets are denied', (t) => {
  const rules = seccompProfile([], 'x64')?.syscalls.filter(({ names }) => names[0] === 'socket');
  const holds = {
    SCMP_CMP_LT: (a: number, b: number) => a < b,
    SCMP_CMP_GT: (a: number, b: number) => a > b,
  };
  const isAllowed = (family: number): boolean =>
    (rules ?? []).some(({ args }) =>
      (args ?? []).every(({ value, op }) =>
        op === 'SCMP_CMP_EQ' ? family === value : holds[op as keyof typeof holds](family, value),
      ),
    );
  t.deepEqual(
    Array.from({ length: 46 }, (_, family) => family).filter((family) => !isAllowed(family)),
    [38, 40],
  );
});

test('a capability allows its own system calls only', (t) => {
  t.is(verdict('mount', ['CAP_SYS_ADMIN']), 'allowed');
  t.is(verdict('clone3', ['CAP_SYS_ADMIN']), 'allowed');
  t.is(verdict('settimeofday', ['CAP_SYS_TIME']), 'allowed');
  t.is(verdict('mount', ['CAP_SYS_TIME']), 'refused');
  t.is(verdict('keyctl', allCapabilities), 'refused');
});

test('containers run without seccomp on unsupported architectures and kernels', (t) => {
  t.truthy(confined().seccomp);
  t.truthy(confined({ capabilityAdd: ['ALL'] }).seccomp);
  t.truthy(confined({}, { arch: 'arm64' }).seccomp);
  t.is(confined({}, { hasSeccomp: false }).seccomp, undefined);
  t.is(confined({}, { arch: 'riscv64' }).seccomp, undefined);
});

test('each --security-opt changes one part of the isolation', (t) => {
  t.false(confined().noNewPrivileges);
  t.true(confined(security({ noNewPrivileges: true })).noNewPrivileges);
  t.is(confined(security({ isSeccompUnconfined: true })).seccomp, undefined);
  t.is(confined().apparmorProfile, 'own');
  t.is(confined(security({ apparmorProfile: 'unconfined' })).apparmorProfile, '');
  t.is(confined(security({ apparmorProfile: 'mine' })).apparmorProfile, 'mine');
  t.true(confined().maskedPaths.includes('/sys/hot'));
  const open = confined(security({ areSystemPathsUnconfined: true }));
  t.deepEqual([open.maskedPaths, open.readonlyPaths], [[], []]);
});

test('an AppArmor profile is rejected on a host without AppArmor', (t) => {
  const bare = { ...host, apparmorProfile: undefined };
  const asked = { ...emptyPlan, ...security({ apparmorProfile: 'mine' }) };
  const error = t.throws(() => confinementOf(asked, bare), { instanceOf: ClusterError });
  t.regex(error?.message ?? '', /AppArmor profile 'mine': this node has no AppArmor/);
  t.is(confinementOf(emptyPlan, bare).apparmorProfile, '');
});

test('a privileged container has all capabilities and no isolation', (t) => {
  const all = confined({ isPrivileged: true });
  t.deepEqual(all.capabilities, allCapabilities);
  t.like(all, { seccomp: undefined, apparmorProfile: '', noNewPrivileges: false });
  t.deepEqual([all.maskedPaths, all.readonlyPaths], [[], []]);
});

test('the AppArmor profile allows signals from the agent and the OCI runtimes', (t) => {
  const text = defaultProfile({ agentProfile: 'tesserad', hasAbi3: true, hasBase: false });
  for (const peer of ['unconfined', 'runc', 'crun', 'tesserad'])
    t.true(text.includes(`signal (receive) peer="${peer}",`), peer);
  t.true(text.startsWith('abi <abi/3.0>,\nprofile "tessera-default"'));
  t.false(text.includes('#include'));
});

test('processes whose AppArmor profile is stacked may signal and trace each other, but not the host', (t) => {
  const text = defaultProfile({ agentProfile: 'unconfined', hasAbi3: true, hasBase: false });
  const peersOf = (rule: RegExp) => [...text.matchAll(rule)].map(([, peer]) => peer);
  const own = [
    'tessera-default',
    'runc//&tessera-default',
    'crun//&tessera-default',
    'tessera-default//&unconfined',
  ];
  t.deepEqual(peersOf(/signal \(send,receive\) peer="(.*)"/g), own);
  t.deepEqual(peersOf(/ptrace \(trace,tracedby,read,readby\) peer="(.*)"/g), own);
});

test('--ulimit passes "unlimited" unchanged', (t) => {
  const limits = processLimits([
    { name: 'nofile', soft: 1_024, hard: 4_096 },
    { name: 'memlock', soft: -1, hard: -1 },
  ]);
  t.is(
    JSON.stringify(limits),
    '[{"type":"RLIMIT_NOFILE","soft":1024,"hard":4096},' +
      '{"type":"RLIMIT_MEMLOCK","soft":18446744073709551615,"hard":18446744073709551615}]',
  );
});
