/** The fields of a stack, and of its networks, volumes, secrets and configs. */
import * as proto from '#proto';
import { redactedText } from '#proto';
import { sharingLabel } from '../stack-label.ts';
import { quoted } from '../validation/invalid.ts';
import { volumeStorage } from './container.ts';
import { hidden, hiddenText } from './hidden.ts';
import { service } from './service.ts';
import { checked, each, onNode, open, ruled, table } from './table.ts';
import type { Pairs } from './table.ts';

const common = {
  name: checked,
  labels: ruled(
    (labels: Pairs) =>
      sharingLabel in labels &&
      onNode(`the label ${sharingLabel}=${quoted(labels[sharingLabel] ?? '')}`),
  ),
};

/** Templates read only the files and the environment of their own container. */
export const secret = table(proto.SecretSpec, { ...common, templateDriver: open });
export const config = table(proto.ConfigSpec, { ...common, templateDriver: open });
const content = { isKept: open, data: { set: 'checked', see: () => new Uint8Array(0) } } as const;

export const network = table(proto.NetworkSpec, {
  ...common,
  ...each(open, 'driver isIpv6 isInternal isAttachable isEncrypted isIsolated mtu namespace'),
  subnets: table(proto.SubnetConfig, {
    ...each(open, 'gateway ipRange'),
    // Nodes get a route to it, which would divert their own traffic to these addresses.
    subnet: ruled((subnet: string) => onNode(`--subnet ${subnet}`, 'omit it to get a free subnet')),
  }),
});

/** Mount options say where the data can be mounted from. */
export const withoutMountOptions = (options: proto.VolumeSpec['options']): typeof options =>
  Object.fromEntries(
    Object.entries(options).map(([key, value]) => [key, key === 'type' ? value : redactedText]),
  );

export const volume = table(proto.VolumeSpec, {
  ...common,
  ...each(open, 'driver isShared'),
  options: {
    set: (options) =>
      Object.keys(options).length > 0 && onNode('--opt, which mounts storage of the node,'),
    see: withoutMountOptions,
  },
  storage: volumeStorage,
  backup: {
    ...table(proto.VolumeBackupPolicy, {
      ...each(checked, 'periodMs keep nodeId directory url secret format passwordSecret'),
      ...each(checked, 'checkPeriodMs commandTimeoutMs'),
      command: { ...hiddenText, set: 'checked' },
    }),
    set: (backup) => ({ kind: 'backup', backup }),
  },
});

export const chart = table(proto.ChartRelease, {
  ...each(open, 'name version appVersion'),
  // The values stay JSON.
  values: hidden<string>(() => JSON.stringify({ values: redactedText })),
});

export const stack = table(proto.StackSpec, {
  ...each(checked, 'name namespace'),
  labels: open,
  ...each(service, 'services tests hooks'),
  networks: network,
  volumes: volume,
  secrets: table(proto.StackSecret, { ...content, spec: secret }),
  configs: table(proto.StackConfig, { ...content, spec: config }),
  chart,
});
