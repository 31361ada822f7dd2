/** The fields that decide how a service is reached: its endpoint, routes and network policies. */
import * as proto from '#proto';
import { redactedText } from '#proto';
import { parseDuration } from '../scalars/duration.ts';
import { authServerOf } from '../service/route-url.ts';
import { quoted, requireDuration } from '../validation/invalid.ts';
import { hidden } from './hidden.ts';
import { expressions } from './placement.ts';
import { checked, each, onNode, open, ruled, setting, table } from './table.ts';
import type { Found, Pairs } from './table.ts';
import { choice } from './values.ts';
import type { Value } from './values.ts';

/** Rounded up. */
const secondsOfADay: Value<number> = {
  kind: 'other',
  placeholder: 'duration',
  parse: (name, text) => Math.ceil(parseDuration(name, text) / 1_000),
  check: (field, name, seconds) => requireDuration(field, name, seconds * 1_000, 0, 86_400_000),
};

const mode = choice<proto.EndpointMode>('mode', proto.EndpointModeNames);
const mappedPort = table(proto.MappedPort, each(open, 'name protocol port targetPort'));

export const endpoint = table(proto.EndpointSpec, {
  ports: {
    ...table(proto.PortConfig, {
      ...each(open, 'name targetPort'),
      ...each(checked, 'protocol mode hostIp'),
      publishedPort: ruled((_: number, port: proto.PortConfig) => ({ kind: 'port', port })),
    }),
    flag: 'publish',
    compose: 'ports',
    docker: 'EndpointSpec.Ports',
    dockerRun: 'HostConfig.PortBindings',
  },
  mode: setting('endpoint-mode', mode, open, {
    help: 'endpoint mode: vip or dnsrr (default vip)',
    compose: 'deploy.endpoint_mode',
    docker: 'EndpointSpec.Mode',
  }),
  sessionAffinitySeconds: setting('session-affinity', secondsOfADay, open, {
    help: 'how long to keep routing a client to the same task; 0 = off (default 0)',
  }),
  portMap: { ...mappedPort, flag: 'port-map' },
  dnsNames: {
    ...table(proto.DnsName, {
      name: ruled((name: string) => ({ kind: 'dnsName', name })),
      // The target is resolved with the rights of the task that asks.
      ...each(open, 'kind taskPrefix target slot'),
      ports: mappedPort,
    }),
    flag: 'dns-name',
  },
});

const secret = ruled(
  (name: string) => name !== '' && { kind: 'secret', file: proto.FileReference.create({ name }) },
);

/** Proxies run in the network namespace of their node. */
function authAccess({ url }: proto.ForwardAuth, asking: proto.Route): Found {
  const name = authServerOf(asking)?.name;
  return name === undefined
    ? onNode(`forward auth to ${quoted(url)}`, 'ask a service of the stack')
    : { kind: 'service', name };
}

const withoutCredentials = (url: string): string =>
  url.replace(/(?<=\?).+/, redactedText).replace(/(?<=\/\/)[^/?]*(?=@)/, redactedText);

export const route = table(proto.Route, {
  // Who owns a name is checked for every caller.
  ...each(checked, 'host path'),
  ...each(open, 'targetPort isPlainHttp protocol stripPrefix responseHeaders allowedAddresses'),
  ...each(open, 'bodyBytesMax stickyCookie'),
  ...each(secret, 'basicAuthSecret certificateSecret'),
  requestHeaders: hidden((headers: Pairs) =>
    Object.fromEntries(Object.entries(headers).map(([name, text]) => [name, text && redactedText])),
  ),
  forwardAuth: {
    ...table(proto.ForwardAuth, {
      url: { set: 'checked', see: withoutCredentials },
      responseHeaders: open,
    }),
    set: authAccess,
  },
  redirect: table(proto.Redirect, each(open, 'location keepsPath isPermanent')),
  rateLimit: table(proto.RateLimit, each(open, 'requests periodMs')),
});

const rules = table(proto.PolicyRules, {
  rules: table(proto.PolicyRule, {
    peers: table(proto.PolicyPeer, { ...each(open, 'cidr except'), labels: expressions }),
    ports: table(proto.PolicyPort, each(open, 'protocol port endPort')),
  }),
});

/** It only takes connections away from its own service. */
export const networkPolicy = table(proto.NetworkPolicy, {
  name: open,
  tasks: expressions,
  ...each(rules, 'ingress egress'),
});
