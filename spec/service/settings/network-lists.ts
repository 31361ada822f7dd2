/** Lists for networks and name resolution. */
import { NetworkAttachmentConfig } from '#proto';
import type { ServiceSpec } from '#proto';
import { UsageError } from '#lib';
import { editEndpoint } from '../edit.ts';
import type { ListSetting } from './list-setting.ts';
import { itemList, merged, textList } from './list-setting.ts';
import { parseBoolean, parseFields } from '../../scalars/key-value.ts';
import { routeUrl } from '../route-url.ts';
import { mappedPortKey, mappedPortText, parseDnsName, parseMappedPort } from '../syntax/names.ts';
import { parseRoute, parseRouteUrl } from '../syntax/route.ts';

/** "NAME", or "name=NAME,alias=db,alias=cache,ip=10.1.0.5,ip=10.1.0.6". */
export function parseNetwork(flag: string, text: string): NetworkAttachmentConfig {
  if (text === '') throw new UsageError(`${flag} '': network name missing`);
  if (!text.includes('=')) return NetworkAttachmentConfig.create({ network: text });
  let network = '';
  let isIsolated = false;
  const aliases: string[] = [];
  const addresses: string[] = [];
  for (const [key, value = ''] of parseFields(flag, text)) {
    if (key === 'name') network = value;
    else if (key === 'alias') aliases.push(value);
    else if (key === 'ip') addresses.push(value);
    else if (key === 'isolated') isIsolated = parseBoolean(`${flag} isolated`, value || 'true');
    else
      throw new UsageError(
        `${flag} '${text}': unknown field '${key}': use name, alias, ip (one for each slot), isolated`,
      );
  }
  if (network === '') throw new UsageError(`${flag} '${text}': name is missing`);
  return NetworkAttachmentConfig.create({ network, aliases, addresses, isIsolated });
}

const routeList: ListSetting = {
  name: 'route',
  add: (spec, texts, flag) => {
    const added = texts.map((text) => parseRoute(flag, text));
    // If the last one won, it could drop the login of the first.
    const urls = added.map(routeUrl);
    const twice = urls.find((url, at) => urls.indexOf(url) < at);
    if (twice !== undefined) throw new UsageError(`${flag} ${twice} is given twice: remove one`);
    return { ...spec, routes: merged(spec.routes, added, routeUrl) };
  },
  keys: (spec) => spec.routes.map(routeUrl),
  remove: (spec, texts, flag) => {
    const urls = texts.map((text) => parseRouteUrl(flag, text));
    return { ...spec, routes: spec.routes.filter((route) => !urls.includes(routeUrl(route))) };
  },
};

const portMapList: ListSetting = {
  name: 'port-map',
  // Several new entries may have the same port, under different names.
  add: (spec, texts, flag) =>
    editEndpoint(spec, (endpoint) => {
      const added = texts.map((text) => parseMappedPort(flag, text));
      const keys = added.map(mappedPortKey);
      const kept = endpoint.portMap.filter((one) => !keys.includes(mappedPortKey(one)));
      const isKnown = added.every((one) =>
        endpoint.portMap.map(mappedPortText).includes(mappedPortText(one)),
      );
      return isKnown ? endpoint : { ...endpoint, portMap: merged(kept, added, mappedPortText) };
    }),
  keys: (spec) => (spec.endpoint?.portMap ?? []).map(mappedPortKey),
  remove: (spec, texts, flag) => {
    const keys = texts.map((text) => mappedPortKey(parseMappedPort(flag, text)));
    return editEndpoint(spec, (endpoint) => ({
      ...endpoint,
      portMap: endpoint.portMap.filter((one) => !keys.includes(mappedPortKey(one))),
    }));
  },
};

function checkHost(flag: string, text: string): string {
  if (text.indexOf(':') > 0 && !text.endsWith(':')) return text;
  throw new UsageError(`${flag} '${text}': use NAME:ADDRESS`);
}

/** Whether the flags refer to networks or services by name. A stored spec has their IDs. */
export function namesOthers(flags: Readonly<Record<string, unknown>>): boolean {
  return ['networkAdd', 'networkRm', 'allowFromAdd', 'allowFromRm'].some(
    (key) => flags[key] !== undefined,
  );
}

/** Replaces the IDs of networks and services in a stored spec by names, so that flags can refer to them. */
export function withNames(spec: ServiceSpec, names: ReadonlyMap<string, string>): ServiceSpec {
  const nameOf = (id: string): string => names.get(id) ?? id;
  const { task } = spec;
  return {
    ...spec,
    allowFrom: spec.allowFrom.map(nameOf),
    task:
      task === undefined
        ? undefined
        : {
            ...task,
            networks: task.networks.map((one) => ({ ...one, network: nameOf(one.network) })),
          },
  };
}

export const networkLists: readonly ListSetting[] = [
  routeList,
  itemList('network', { parse: parseNetwork, id: ({ network }) => network }),
  portMapList,
  itemList('dns-name', { parse: parseDnsName, id: ({ name }) => name }),
  ...['allow-from', 'dns', 'dns-search', 'dns-option'].map((name) => textList(name)),
  textList('host', checkHost),
];
