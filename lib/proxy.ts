/** Selects the proxy for an address by the rules of HTTPS_PROXY, HTTP_PROXY and NO_PROXY. Pure. */
import { cidrContains, parseCidr, parseIpAddress } from './cidr.ts';
import { ClusterError } from './errors.ts';

export interface ProxySettings {
  /** For http addresses: `http://[USER:PASSWORD@]HOST:PORT`, also https, also without a scheme; empty = none. */
  readonly http: string;
  /** The same for https addresses. */
  readonly https: string;
  /**
   * Separated by commas: a domain with its subdomains, `.DOMAIN` for subdomains only, an address or CIDR, each with
   * an optional `:PORT`; `*` = everything.
   */
  readonly except: string;
}

export const noProxy: ProxySettings = { http: '', https: '', except: '' };

type Env = Readonly<Record<string, string | undefined>>;

/** The upper-case variable takes precedence if both are set, as in Docker. */
export function proxyFromEnvironment(env: Env): ProxySettings {
  const either = (name: string): string => env[name] || env[name.toLowerCase()] || '';
  return { http: either('HTTP_PROXY'), https: either('HTTPS_PROXY'), except: either('NO_PROXY') };
}

/** Why a proxy address is invalid, without its password; undefined if it is valid. */
export function proxyError(text: string): string | undefined {
  if (text === '' || parseProxy(text) !== undefined) return undefined;
  return 'the proxy is not http://HOST:PORT or https://HOST:PORT';
}

function parseProxy(text: string): URL | undefined {
  const whole = text.includes('://') ? text : `http://${text}`;
  if (!URL.canParse(whole)) return undefined;
  const url = new URL(whole);
  return url.protocol === 'http:' || url.protocol === 'https:' ? url : undefined;
}

/** Undefined = connect directly. REGISTRY_UNAVAILABLE if the proxy's address is malformed. */
export function proxyFor(settings: ProxySettings, url: URL): URL | undefined {
  const text = url.protocol === 'https:' ? settings.https : settings.http;
  if (text === '' || isExcepted(settings.except, url)) return undefined;
  const proxy = parseProxy(text);
  if (proxy !== undefined) return proxy;
  const name = url.protocol === 'https:' ? 'HTTPS_PROXY' : 'HTTP_PROXY';
  throw new ClusterError(
    'REGISTRY_UNAVAILABLE',
    `${url.host} cannot be reached: ${proxyError(text) ?? ''}: correct ${name} or --${name.toLowerCase().replace('_', '-')} of tesserad`,
  );
}

/** The host of a URL without IPv6 brackets. */
const bare = (host: string): string => host.replace(/^\[|\]$/g, '').toLowerCase();

function isExcepted(list: string, url: URL): boolean {
  const host = bare(url.hostname);
  const port = url.port || (url.protocol === 'https:' ? '443' : '80');
  if (host === 'localhost' || host.endsWith('.localhost') || isLoopback(host)) return true;
  return list
    .split(/[\s,]+/)
    .filter((entry) => entry !== '')
    .some((entry) => isMatch(entry.toLowerCase(), host, port));
}

function isLoopback(host: string): boolean {
  return host === '::1' || (host.startsWith('127.') && parseIpAddress(host) !== undefined);
}

function isMatch(entry: string, host: string, port: string): boolean {
  if (entry === '*') return true;
  const cidr = parseCidr(entry);
  const address = parseIpAddress(host);
  if (cidr !== undefined) return address !== undefined && cidrContains(cidr, address);
  // An IPv6 address without brackets has colons, but no port.
  const isBareAddress = parseIpAddress(entry) !== undefined;
  const [, name = entry, wantedPort = port] = isBareAddress
    ? []
    : (/^(.*?)(?::(\d+))?$/.exec(entry) ?? []);
  if (wantedPort !== port) return false;
  const wanted = bare(name);
  const wantedAddress = parseIpAddress(wanted);
  if (wantedAddress !== undefined)
    return address?.family === wantedAddress.family && address.value === wantedAddress.value;
  const domain = wanted.replace(/^\*(?=\.)/, '');
  if (domain.startsWith('.')) return host.endsWith(domain);
  return host === domain || host.endsWith(`.${domain}`);
}
