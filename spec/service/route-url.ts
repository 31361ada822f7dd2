/** The one spelling of a route's host and path, so that equal URLs compare equal. */
import { parseIpAddress } from '#lib';
import type { Route } from '#proto';

/** Equal for routes that match the same requests. */
export const routeUrl = ({ isPlainHttp, host, path }: Route): string =>
  `${isPlainHttp ? 'http' : 'https'}://${host}${path}`;

/** In lower case, without a final dot, and with international labels in Punycode. Invalid names stay invalid. */
export function asciiHost(text: string): string {
  const host = text.toLowerCase().replace(/\.$/, '');
  // The URL parser would also drop or decode parts of names with other ASCII characters.
  if (/^[ -~]*$/.test(host) || !/^(?:\*\.)?[\w.\u{a1}-\u{10ffff}-]+$/u.test(host)) return host;
  const wildcard = host.startsWith('*.') ? '*.' : '';
  const url = `http://${host.slice(wildcard.length)}`;
  return URL.canParse(url) ? `${wildcard}${new URL(url).hostname}` : host;
}

/** Without a final slash, and with percent-encoding in the normal form of RFC 3986, section 6.2.2. */
export const normalPath = (text: string): string =>
  text
    .toWellFormed()
    .replace(/\/$/, '')
    .replaceAll(/[ \u{80}-\u{10ffff}]/gu, encodeURIComponent)
    .replaceAll(/%[\da-f]{2}/gi, (escape) => {
      const character = String.fromCodePoint(Number.parseInt(escape.slice(1), 16));
      return /[\w.~-]/.test(character) ? character : escape.toUpperCase();
    });

export interface AuthServer {
  /** Of the service, as it is written in the URL. */
  readonly name: string;
  readonly port: number;
}

/** The service that the route asks for forward auth. Undefined for a name with a dot, an address, and localhost. */
export function authServerOf({ forwardAuth }: Route): AuthServer | undefined {
  const match = /^(https?):\/\/([\w-]+)(?::(\d+))?(?:[/?]|$)/i.exec(forwardAuth?.url ?? '');
  if (match === null) return undefined;
  const [, scheme = '', name = '', port] = match;
  if (name.toLowerCase() === 'localhost' || parseIpAddress(name) !== undefined) return undefined;
  return { name, port: Number(port ?? (scheme.toLowerCase() === 'https' ? 443 : 80)) };
}
