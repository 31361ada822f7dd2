import { Endpoint, Network, NetworkChanges, NetworkHost, NetworkService } from '#proto';
import { ProxySettings, RoutedService, ServedCertificate } from '#proto';

/** Maximum objects, including keys of removed ones, in one message. */
const partObjectsMax = 1000;
/** Maximum size of one message, bytes; a single object may exceed it. */
const partBytesMax = 1 << 20;

/** The lists of a NetworkChanges message, without its header fields. */
export type ChangeBody = Omit<NetworkChanges, 'sequence' | 'isFull' | 'isContinued'>;
type ListName = keyof ChangeBody;
type Lists = { [L in ListName]: ChangeBody[L][number][] };

/** In the order of publication: removals come first. */
const sizes: { readonly [L in ListName]: (item: ChangeBody[L][number]) => number } = {
  removedNetworkIds: (id) => id.length,
  removedHosts: (key) => key.length,
  removedEndpoints: (key) => key.length,
  removedServices: (key) => key.length,
  removedRoutedServiceIds: (id) => id.length,
  removedCertificateHosts: (host) => host.length,
  networks: (network) => Network.encode(network).length,
  hosts: (host) => NetworkHost.encode(host).length,
  services: (service) => NetworkService.encode(service).length,
  endpoints: (endpoint) => Endpoint.encode(endpoint).length,
  certificates: (certificate) => ServedCertificate.encode(certificate).length,
  routedServices: (service) => RoutedService.encode(service).length,
  proxy: (settings) => ProxySettings.encode(settings).length,
  drainingTaskIds: (id) => id.length,
};
const listNames = Object.keys(sizes) as ListName[];

/** The lists of one message, with their size. */
export interface Part {
  readonly body: ChangeBody;
  readonly objects: number;
  /** Encoded size of the objects and keys. */
  readonly bytes: number;
}

interface OpenPart {
  readonly body: Lists;
  objects: number;
  bytes: number;
}

const emptyLists = (): Lists =>
  Object.fromEntries(listNames.map((name) => [name, []])) as unknown as Lists;

const fits = (part: Part, objects: number, bytes: number): boolean =>
  part.objects + objects <= partObjectsMax && part.bytes + bytes <= partBytesMax;

/** Splits changes into messages of bounded size. */
export class PartWriter {
  readonly #parts: OpenPart[] = [];

  /** Empty when nothing was added. */
  get parts(): readonly Part[] {
    return this.#parts;
  }

  add<L extends ListName>(list: L, item: ChangeBody[L][number]): void {
    const bytes = sizes[list](item);
    let part = this.#parts.at(-1);
    if (part === undefined || !fits(part, 1, bytes)) {
      part = { body: emptyLists(), objects: 0, bytes: 0 };
      this.#parts.push(part);
    }
    (part.body[list] as ChangeBody[L][number][]).push(item);
    part.objects++;
    part.bytes += bytes;
  }
}

/** Combines parts into fewer messages; a part that is not combined keeps its identity and cached encoding. */
export function merged(parts: readonly Part[]): readonly Part[] {
  const result: Part[] = [];
  for (const part of parts) {
    const last = result.at(-1);
    if (last === undefined || !fits(last, part.objects, part.bytes)) result.push(part);
    else
      result[result.length - 1] = {
        body: joined(last.body, part.body),
        objects: last.objects + part.objects,
        bytes: last.bytes + part.bytes,
      };
  }
  return result;
}

function joined(a: ChangeBody, b: ChangeBody): ChangeBody {
  const lists = emptyLists();
  for (const name of listNames)
    for (const item of [...a[name], ...b[name]]) (lists[name] as unknown[]).push(item);
  return lists;
}
