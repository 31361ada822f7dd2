/** Attributes with a short and a long form. */
import { normalize } from '../../paths.ts';
import { parseIpAddress } from '#lib';
import type {
  ComposeDevice,
  ComposeDeviceRequest,
  ComposeFileReference,
  ComposeMount,
  ComposePort,
  ComposeUlimit,
} from '../model.ts';
import type { ComposeNode } from '../node.ts';
import { parsedAt } from '../problem.ts';
import { splitCommand } from '../syntax/command-words.ts';
import { parseDevice } from '../../scalars/devices.ts';
import { parseExtraHost, parseHostAddress } from '../syntax/extra-hosts.ts';
import { parsePorts } from '../../scalars/ports.ts';
import { parseVolume } from '../../scalars/volumes.ts';
import { list, named, textMap, texts, words } from './collections.ts';
import { eitherForm, isNull, mapped, required, structure, withDefault } from './form.ts';
import type { Form, Spot } from './form.ts';
import {
  bytes,
  choice,
  defaultTrueFlag,
  flag,
  mode,
  modeNumber,
  oneOf,
  text,
  textLike,
  whole,
  wholeOrZero,
  word,
} from './scalars.ts';

export const isScalar = (node: ComposeNode): boolean => node.kind === 'scalar' && !isNull(node);

/** A short form, read by a parser from `spec/compose/syntax`. */
const short = <T>(parse: (text: string, spot: Spot, node: ComposeNode) => T): Form<T> =>
  mapped(word, (text, node, spot) => parsedAt(node.at, spot.path, () => parse(text, spot, node)));

/** A program's arguments. A string is split without a shell; an empty command is kept. */
export const command: Form<readonly string[] | null> = {
  absent: null,
  read: (node, spot) => {
    if (node.kind === 'list') return list(word).read(node, spot) ?? [];
    return short((given) => {
      const { words: parts, dropped } = splitCommand(given);
      if (dropped !== '')
        spot.warn(
          node,
          `'${dropped}' is ignored, because no shell runs the command: use ["sh", "-c", "..."]`,
        );
      return parts;
    }).read(node, spot);
  },
};

export const healthTest = mapped(
  eitherForm<readonly string[]>(
    isScalar,
    short((given) => (given === '' ? [] : ['CMD-SHELL', given])),
    list(word),
  ),
  (test, node, spot) => {
    if (test.length === 0) return undefined;
    if (['CMD', 'CMD-SHELL', 'NONE'].includes(test[0] ?? '')) return test;
    throw spot.problem(node, 'expected CMD, CMD-SHELL or NONE as the first item');
  },
);

const port = structure<ComposePort>({
  name: text,
  mode: withDefault(oneOf('ingress', 'host'), 'ingress'),
  host_ip: mapped(text, (address, node, spot) => {
    if (parseIpAddress(address) !== undefined) return address;
    throw spot.problem(node, `'${address}' is not an IP address`);
  }),
  target: required(whole(1, 65_535)),
  published: textLike(/^\d+(?:-\d+)?$/, 'use a port, or a range such as 80-90'),
  protocol: withDefault(oneOf('tcp', 'udp', 'sctp'), 'tcp'),
  app_protocol: text,
});

/** A range expands to several ports. */
export const ports = eitherForm<readonly ComposePort[]>(
  isScalar,
  short((given) =>
    parsePorts(given).map(({ target, published, hostIp, protocol }) => ({
      mode: 'ingress',
      ...(hostIp === undefined ? {} : { host_ip: hostIp }),
      target,
      ...(published === undefined ? {} : { published }),
      protocol,
    })),
  ),
  mapped(port, (value) => [value]),
);

const longMount = structure<ComposeMount>({
  type: required(oneOf('bind', 'volume', 'tmpfs', 'image', 'npipe', 'cluster')),
  source: text,
  target: required(text),
  read_only: choice,
  consistency: text,
  bind: structure({
    selinux: oneOf('z', 'Z'),
    propagation: oneOf('rprivate', 'private', 'rshared', 'shared', 'rslave', 'slave'),
    create_host_path: defaultTrueFlag,
    recursive: oneOf('enabled', 'disabled', 'writable', 'readonly'),
  }),
  volume: structure({ labels: textMap, nocopy: flag, subpath: text }),
  tmpfs: structure({
    size: mapped(bytes, (size, node, spot) => {
      if (!size.startsWith('-')) return size;
      throw spot.problem(node, `expected a size, not ${size}`);
    }),
    mode: modeNumber,
  }),
  image: structure({ subpath: text }),
});

const shortMount = short<ComposeMount>((given, spot, node) => {
  const {
    type,
    source,
    target,
    readOnly,
    isWritable,
    noCopy,
    propagation,
    selinux,
    unknownOptions,
  } = parseVolume(given);
  if (unknownOptions.length > 0)
    spot.warn(node, `unknown options are ignored: ${unknownOptions.join(', ')}`);
  const bind = {
    ...(selinux === undefined ? {} : { selinux }),
    ...(propagation === undefined ? {} : { propagation }),
  };
  return {
    type,
    ...(source === undefined ? {} : { source }),
    target,
    ...(readOnly || isWritable ? { read_only: readOnly } : {}),
    ...(type === 'bind' || Object.keys(bind).length > 0 ? { bind } : {}),
    ...(type === 'volume' ? { volume: noCopy ? { nocopy: true } : {} } : {}),
  };
});

export const mount = mapped(
  eitherForm(isScalar, shortMount, longMount),
  (value, node, spot): ComposeMount => {
    const target = normalize(value.target);
    if (value.type === 'bind' && value.source === undefined)
      throw spot.problem(node, "'source' is missing");
    // For a file on the user's machine, 'rw' means more than the default.
    const { read_only: isReadOnly, ...rest } = value;
    return { ...(isReadOnly === true || value.type === 'bind' ? value : rest), target };
  },
);

export const device = eitherForm<ComposeDevice>(
  isScalar,
  short((given) => ({ ...parseDevice(given) })),
  structure<ComposeDevice>({ source: required(text), target: text, permissions: text }),
);

/** A secret or config that a service uses. */
export const configReference = eitherForm<ComposeFileReference>(
  isScalar,
  short((source) => ({ source })),
  structure({ source: required(text), target: text, uid: word, gid: word, mode }),
);
export const secretReference = mapped(configReference, ({ source, target, ...rest }) => ({
  source,
  target: target ?? `/run/secrets/${source}`,
  ...rest,
}));

const limit = wholeOrZero(-1);
export const ulimits = named(
  eitherForm<ComposeUlimit>(
    isScalar,
    limit,
    structure<{ readonly soft: number; readonly hard: number }>({
      soft: required(limit),
      hard: required(limit),
    }),
  ),
  /^[a-z]+$/,
);

const allDevices = -1;
const deviceRequest = (capabilities: Form<readonly string[]>): Form<ComposeDeviceRequest> =>
  mapped(
    structure<ComposeDeviceRequest>({
      capabilities,
      driver: text,
      count: eitherForm<number>(
        (node) => node.kind === 'scalar' && /^[a-z]/i.test(node.text),
        mapped(textLike(/^all$/i, 'use all, or a number'), () => allDevices),
        wholeOrZero(allDevices),
      ),
      device_ids: words,
      options: textMap,
    }),
    (request, node, spot) => {
      if (request.device_ids === undefined)
        return { ...request, count: request.count ?? allDevices };
      if (request.count === undefined) return request;
      throw spot.problem(node, "'count' and 'device_ids' are mutually exclusive: remove one");
    },
  );
export const deviceRequests = list(deviceRequest(required(texts)));
export const gpus = eitherForm<readonly ComposeDeviceRequest[]>(
  isScalar,
  mapped(oneOf('all'), () => [{ count: allDevices }]),
  list(deviceRequest(texts)),
);

const hostEntries = (given: string): readonly string[] => {
  const [first = '', ...others] = given.split(',');
  const { name, address } = parseExtraHost(first);
  return [address, ...others.map(parseHostAddress)].map((ip) => `${name}=${ip}`);
};

/** A name with several addresses may give them as a list. */
const addressesOf = (node: ComposeNode, spot: Spot): readonly string[] =>
  (node.kind === 'list' ? words : mapped(word, (address) => [address])).read(node, spot) ?? [];

export const extraHosts: Form<readonly string[]> = {
  read: (node, spot) => {
    const entries =
      node.kind === 'map'
        ? [...node.entries].flatMap(([name, value]) => {
            const place = spot.attribute(name);
            const addresses = addressesOf(value, place);
            return parsedAt(value.at, place.path, () =>
              addresses.map((address) => `${name}=${parseHostAddress(address)}`),
            );
          })
        : (words.read(node, spot) ?? []).flatMap((given) =>
            parsedAt(node.at, spot.path, () => hostEntries(given)),
          );
    return entries.length === 0 ? undefined : [...new Set(entries)].toSorted();
  },
};

/** `default`, or `ID=PATH`. */
export const sshKeys: Form<readonly string[]> = {
  read: (node, spot) => {
    const keys = Object.entries(textMap.read(node, spot) ?? {}).map(([id, path]) =>
      path === '' ? id : `${id}=${path}`,
    );
    return keys.length === 0 ? undefined : keys;
  },
};
