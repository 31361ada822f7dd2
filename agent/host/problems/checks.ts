/** Turns the trials of a host into the checks of `tsctl doctor host`. Pure. */
import { HostCheck, HostProblemImpact } from '#proto';
import type { HostProblem } from '#proto';
import { findProblems } from './findings.ts';
import { tools } from './tools.ts';

/** The outcome of trying one thing. `text`: the first line of the output, or of the error. */
export interface Trial {
  readonly kind: 'passed' | 'failed' | 'skipped';
  readonly text: string;
}

export interface HostTrials {
  readonly missingTools: readonly string[];
  readonly hasBridgeFilter: boolean;
  readonly hasOverlayfs: boolean;
  /** These three return a version. */
  readonly containerd: Trial;
  readonly ociRuntime: Trial;
  readonly nft: Trial;
  readonly snapshots: Trial;
  readonly cgroups: Trial;
  readonly namespaces: Trial;
  readonly devices: Trial;
  readonly vxlan: Trial;
  readonly tables: Trial;
  readonly fastPath: Trial;
  readonly wireGuard: Trial;
}

const containerdOldest = '1.6';
/** The first version that is not known to work. */
const containerdUntested = '3.0';
const nftOldest = '1.0.6';

const upgrading = (name: string): string =>
  `upgrade it ('apt install ${name}' or 'dnf upgrade ${name}'); if there is no newer version, upgrade the distribution (docs/getting-started/install.md)`;

const versionOf = (text: string): string => /\d+(?:\.\d+)+/.exec(text)?.[0] ?? '';

/** False if the trial returned no version. */
function isOlder({ kind, text }: Trial, than: string): boolean {
  const version = kind === 'passed' ? versionOf(text) : '';
  return version !== '' && version.localeCompare(than, 'en', { numeric: true }) < 0;
}

const check = (name: string, result: string, detail: string, remedy = ''): HostCheck =>
  HostCheck.create({ name, result, detail, remedy });

const problemCheck = (name: string, { impact, what, remedy }: HostProblem): HostCheck =>
  check(name, impact === HostProblemImpact.WARNING ? 'warning' : 'failed', what, remedy);

interface Wording {
  /** Default: the text of the trial. */
  readonly passed?: string;
  readonly failed: string;
  readonly remedy: string;
  /** Tasks run without it. */
  readonly isOptional?: boolean;
}

function trialCheck(name: string, { kind, text }: Trial, wording: Wording): HostCheck {
  if (kind === 'skipped') return check(name, 'skipped', text);
  if (kind === 'passed') return check(name, 'ok', wording.passed ?? text);
  const result = wording.isOptional === true ? 'warning' : 'failed';
  return check(name, result, `${wording.failed}: ${text}`, wording.remedy);
}

/** Codes of host problems that the trials find too, and sooner than the periodic check. */
const triedCodes = new Set(['containerd', 'vxlan', 'overlayfs', 'br_netfilter']);

/** `reported`: the problems that the periodic check last found; those without a trial come last. */
export function hostChecks(trials: HostTrials, reported: readonly HostProblem[]): HostCheck[] {
  const facts = { ...trials, containerdError: '', hasVxlan: true, disks: [] };
  const found = findProblems(facts, 0);
  const checksOf = (name: string, codes: readonly string[], passed: HostCheck): HostCheck[] => {
    const own = found.filter(({ code }) => codes.includes(code));
    return own.length === 0 ? [passed] : own.map((problem) => problemCheck(name, problem));
  };
  const present = (name: string, codes: readonly string[], detail: string): HostCheck[] =>
    checksOf(name, codes, check(name, 'ok', detail));
  return [
    ...present('programs', trials.missingTools, Object.keys(tools).join(', ')),
    containerdCheck(trials.containerd),
    trialCheck('oci-runtime', trials.ociRuntime, {
      failed: 'the OCI runtime does not run',
      remedy: "install one with 'apt install runc' or 'dnf install runc', or correct --oci-runtime",
    }),
    ...checksOf(
      'snapshots',
      ['overlayfs'],
      trialCheck('snapshots', trials.snapshots, {
        failed: 'overlay snapshots do not work',
        remedy:
          "keep containerd's root directory on ext4 or XFS and its overlayfs snapshotter enabled ('ctr plugins ls'), then run 'systemctl restart containerd'",
      }),
    ),
    trialCheck('cgroups', trials.cgroups, {
      failed: 'control groups do not work',
      remedy:
        "mount them writable ('mount -o remount,rw /sys/fs/cgroup'); enable a missing controller on the kernel command line (cgroup_enable=memory, no cgroup_disable) and reboot",
    }),
    trialCheck('namespaces', trials.namespaces, {
      passed: 'network and mount',
      failed: 'namespaces cannot be created',
      remedy:
        "run tesserad as root, outside of unprivileged containers, and check the limits ('sysctl user.max_net_namespaces user.max_mnt_namespaces')",
    }),
    trialCheck('devices', trials.devices, {
      passed: 'bridge, veth',
      failed: 'bridge and veth devices cannot be created',
      remedy: "load the modules ('modprobe -a bridge veth') or use a kernel with them",
    }),
    ...present('bridge-filter', ['br_netfilter'], 'br_netfilter'),
    trialCheck('vxlan', trials.vxlan, {
      passed: 'for overlay networks',
      failed: 'VXLAN devices cannot be created',
      remedy: "load the module ('modprobe vxlan') or use a kernel with it",
    }),
    ...nftChecks(trials),
    trialCheck('wireguard', trials.wireGuard, {
      passed: 'for encrypted networks',
      failed: 'encrypted networks cannot be used',
      remedy:
        "if you need them, run 'apt install wireguard-tools' or 'dnf install wireguard-tools', and 'modprobe wireguard' or install wireguard-go; do not boot with ipv6.disable=1",
      isOptional: true,
    }),
    ...reported
      .filter(({ code }) => !triedCodes.has(code) && !(code in tools))
      .map((problem) => problemCheck(problem.code, problem)),
  ];
}

function containerdCheck(trial: Trial): HostCheck {
  const name = 'containerd';
  if (isOlder(trial, containerdOldest)) {
    const detail = `containerd ${trial.text} is too old: ${containerdOldest} or later is required`;
    return check(name, 'failed', detail, upgrading(name));
  }
  if (
    trial.kind === 'passed' &&
    versionOf(trial.text) !== '' &&
    !isOlder(trial, containerdUntested)
  ) {
    const detail = `containerd ${trial.text} is newer than the supported versions`;
    return check(name, 'warning', detail, "upgrade Tessera ('tsctl upgrade')");
  }
  return trialCheck(name, trial, {
    failed: 'containerd cannot be used',
    remedy:
      "start it ('systemctl restart containerd') and check its log ('journalctl -u containerd')",
  });
}

function nftChecks({ nft, tables, fastPath }: HostTrials): readonly HostCheck[] {
  const isOld = isOlder(nft, nftOldest);
  const tooOld = `nftables ${versionOf(nft.text)} is too old: ${nftOldest} or later is required`;
  return [
    isOld
      ? check('nft', 'failed', tooOld, upgrading('nftables'))
      : trialCheck('nft', nft, {
          passed: versionOf(nft.text),
          failed: 'nft does not run',
          remedy: "reinstall it with 'apt reinstall nftables' or 'dnf reinstall nftables'",
        }),
    trialCheck('nft-tables', tables, {
      passed: 'default bridge, overlay, load balancer',
      failed: 'the firewall rules are rejected',
      remedy: isOld
        ? 'upgrade nftables'
        : "load the modules ('modprobe -a nf_tables nft_ct nft_nat nft_chain_nat nft_masq nft_fib_inet nft_numgen nft_reject_inet') or use a kernel with them",
    }),
    trialCheck('fast-path', fastPath, {
      passed: 'for long connections between hosts',
      failed:
        'connections between hosts are slower, because the rules of the fast path are rejected',
      remedy: isOld
        ? 'upgrade nftables'
        : "use Linux 5.16 or later, and load the module ('modprobe nft_fwd_netdev')",
      isOptional: true,
    }),
  ];
}
