/** Checks and stores the cluster's log drains. No error repeats an address or a header, since they may be secrets. */
import { ClusterError } from '#lib';
import type { Ms } from '#lib';
import { LogDrain } from '#proto';
import type { CreateLogDrainRequest } from '#proto';
import { invalid, limits, quoted, validateName } from '#spec/validation';
import { clusterOf } from '../base/objects/refs.ts';
import type { WriteTransaction } from '../store/types.ts';

const types = ['https', 'http', 'syslog+tls', 'syslog+tcp', 'syslog+udp'];
/** Headers that belong to the connection. */
const ownHeaders = ['connection', 'content-length', 'expect', 'transfer-encoding', 'upgrade'];

/** The scheme of the drain's URL. */
export const drainTypeOf = ({ url }: Pick<LogDrain, 'url'>): string =>
  URL.parse(url)?.protocol.slice(0, -1) ?? '';

const usualFormatOf = (url: string): string => (url.startsWith('syslog') ? 'syslog' : 'json');

/** Never empty. */
export const drainFormatOf = ({ url, format }: LogDrain): string => format || usualFormatOf(url);

/** The format as it is stored. */
function checkedFormat(given: string, { href, protocol, pathname }: URL): string {
  const usual = usualFormatOf(href);
  const format = given || (pathname.endsWith('/loki/api/v1/push') ? 'loki' : usual);
  const others = protocol === 'syslog+udp:' ? [] : [usual === 'json' ? 'loki' : 'syslog-lines'];
  if (format === usual) return '';
  if (others.includes(format)) return format;
  throw invalid(
    'format',
    `the format is not one for ${protocol}//: use ${[usual, ...others].join(' or ')}`,
  );
}

function checkedUrl(text: string): URL {
  const url = URL.parse(text);
  if (url === null || url.hostname === '' || !types.includes(drainTypeOf({ url: text })))
    throw invalid(
      'url',
      `the address of the drain is not valid: use a URL that begins with one of ${types.map((type) => `${type}://`).join(', ')}`,
    );
  const rest = url.username + url.password + url.pathname.replace(/^\/$/, '') + url.search;
  if (url.protocol.startsWith('syslog') && rest !== '')
    throw invalid(
      'url',
      'a syslog address has only a host and a port, e.g. syslog+tls://HOST:6514',
    );
  if (url.port === '0') throw invalid('url', 'the port of the drain is 0: use one from 1 to 65535');
  return url;
}

function checkedHeaders(given: LogDrain['headers']): LogDrain['headers'] {
  const headers = Object.entries(given).map(
    ([name, value]) => [name.toLowerCase(), value] as const,
  );
  for (const [name, value] of headers) {
    if (!/^[a-z0-9][a-z0-9_-]*$/.test(name) || !/^[\t -~]*$/.test(value))
      throw invalid('headers', 'a header is not valid: use NAME: VALUE, in printable ASCII');
    if (ownHeaders.includes(name))
      throw invalid('headers', `the header ${name} is set by the node: remove it`);
  }
  return Object.fromEntries(headers);
}

/** `request` with what it leaves out taken from `old`. A token is never sent to another receiver unasked. */
function completed(request: CreateLogDrainRequest, old: LogDrain): CreateLogDrainRequest {
  const url = request.url || old.url;
  const [from, to] = [checkedUrl(old.url), checkedUrl(url)];
  const isSameKind = usualFormatOf(from.href) === usualFormatOf(to.href);
  const keepsFormat = isSameKind && from.pathname === to.pathname && to.protocol !== 'syslog+udp:';
  const format = request.format || (keepsFormat ? drainFormatOf(old) : '');
  if (request.reset) return { ...request, url, format };
  const hasHeaders = ({ headers }: Pick<LogDrain, 'headers'>): boolean =>
    Object.keys(headers).length > 0;
  const keepsHeaders = hasHeaders(old) && !hasHeaders(request);
  const keepsCa = old.caPem !== '' && request.caPem === '';
  if ((keepsHeaders || keepsCa) && (from.protocol !== to.protocol || from.host !== to.host))
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `log drain ${old.name} has ${keepsHeaders ? 'headers' : 'CA certificates'}, which are not kept for another scheme, host or port:` +
        ` give them with ${keepsHeaders ? '--header-file' : '--ca-file'}, or drop them with --reset`,
    );
  const headers = keepsHeaders ? old.headers : request.headers;
  return { ...request, url, format, headers, caPem: request.caPem || old.caPem };
}

const notFound = (name: string): ClusterError =>
  new ClusterError('NOT_FOUND', `log drain ${quoted(name)} not found: see 'tsctl log-drain ls'`);

/** INVALID_SPEC for the first invalid field. */
function checkedDrain(request: CreateLogDrainRequest, nowMs: Ms): LogDrain {
  const { name, caPem } = request;
  const address = checkedUrl(request.url);
  const { href: url, protocol } = address;
  const format = checkedFormat(request.format, address);
  const headers = checkedHeaders(request.headers);
  if (protocol.startsWith('syslog') && Object.keys(headers).length > 0)
    throw invalid('headers', 'syslog has no headers: remove them, or use an HTTP address');
  if (caPem !== '' && protocol !== 'https:' && protocol !== 'syslog+tls:')
    throw invalid('ca_pem', 'CA certificates need an address with https:// or syslog+tls://');
  if (caPem !== '' && (!caPem.includes('-BEGIN CERTIFICATE-') || caPem.includes('PRIVATE KEY')))
    throw invalid('ca_pem', 'the CA file must contain certificates in PEM format, and no key');
  const drain = LogDrain.create({
    name,
    url,
    format,
    headers,
    caPem,
    createdAtMs: Math.round(nowMs),
  });
  if (LogDrain.encode(drain).length > limits.logDrainBytesMax)
    throw invalid(
      'url',
      `the address, headers and CA certificates of a drain may have at most ${limits.logDrainBytesMax} bytes together`,
    );
  return drain;
}

/** Returns the drain as stored. */
export function storeDrain(
  tx: WriteTransaction,
  request: CreateLogDrainRequest,
  nowMs: Ms,
): LogDrain {
  const { name, replace } = request;
  // An address that was given in place of the name must not appear in the error.
  if (/[:/]/.test(name)) throw invalid('name', 'the name of a drain is a word, not its address');
  validateName('name', 'drain name', name);
  const cluster = clusterOf(tx);
  const old = cluster.logDrains.find((one) => one.name === name);
  if (old === undefined && replace) throw notFound(name);
  const drain = checkedDrain(old && replace ? completed(request, old) : request, nowMs);
  if (old !== undefined && !replace)
    throw new ClusterError(
      'ALREADY_EXISTS',
      `log drain ${drain.name} already exists: choose another name, or use --replace`,
    );
  const others = cluster.logDrains.filter((one) => one !== old);
  if (others.length >= limits.logDrainsMax)
    throw new ClusterError(
      'LIMIT_EXCEEDED',
      `a cluster can have at most ${limits.logDrainsMax} log drains: remove one with 'tsctl log-drain rm'`,
    );
  const stored = { ...drain, createdAtMs: old?.createdAtMs ?? drain.createdAtMs };
  const logDrains = [...others, stored].toSorted((a, b) => (a.name < b.name ? -1 : 1));
  tx.update('cluster', { ...cluster, logDrains });
  return stored;
}

export function removeDrain(tx: WriteTransaction, name: string): void {
  const cluster = clusterOf(tx);
  const logDrains = cluster.logDrains.filter((one) => one.name !== name);
  if (logDrains.length === cluster.logDrains.length) throw notFound(name);
  tx.update('cluster', { ...cluster, logDrains });
}
