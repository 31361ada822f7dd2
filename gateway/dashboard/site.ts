/**
 * What protects a session in a browser. Its secret has two halves: one in a cookie that scripts cannot read, and one, the
 * proof, in the origin's storage. Browsers send cookies to every port of a host, where a task may listen.
 */
import { formatLoginCode, parseToken, tokenOfLoginCode } from '#proto';
import { HttpError } from '../errors.ts';

type Headers = Readonly<Record<string, string | readonly string[] | undefined>>;

const proofLength = 32;
const loopbackHost = /^(?:127\.0\.0\.1|localhost|\[::1\])(?::\d+)?$/;

const refused = (message: string): HttpError => new HttpError(403, 'PERMISSION_DENIED', message);

export class Site {
  readonly #isSecure: boolean;

  /** Without TLS, the server listens on the loopback address only. */
  constructor(isSecure: boolean) {
    this.#isSecure = isSecure;
  }

  /** Another site can make its own name resolve to the loopback address. With TLS, the certificate prevents that. */
  requireHost({ host = '' }: Headers): void {
    if (!this.#isSecure && !loopbackHost.test(String(host)))
      throw refused("open the link that 'tsctl dashboard' has printed");
  }

  /** The page's origin. PERMISSION_DENIED unless the request comes from it. */
  requireOrigin(headers: Headers): string {
    this.requireHost(headers);
    const own = `${this.#isSecure ? 'https' : 'http'}://${String(headers['host'])}`;
    if (headers['origin'] === own && (headers['sec-fetch-site'] ?? 'same-origin') === 'same-origin')
      return own;
    throw refused(
      'the request does not come from the dashboard: a proxy in front of it must keep the Host header, and use HTTPS',
    );
  }

  /** The Set-Cookie header and the proof for a session's token. An empty token removes the cookie. */
  split(token: string, headers: Headers): { readonly cookie: string; readonly proof: string } {
    const text = parseToken(token);
    const code = text === undefined ? '' : formatLoginCode(text);
    const attributes = [
      `${this.#cookieName(headers)}=${code.slice(0, -proofLength)}`,
      'Path=/; HttpOnly; SameSite=Strict',
      ...(this.#isSecure ? ['Secure'] : []),
      ...(code === '' ? ['Max-Age=0'] : []),
    ];
    return { cookie: attributes.join('; '), proof: code.slice(-proofLength) };
  }

  /** The token of a session; empty unless both halves are there. */
  join(headers: Headers, proof: string): string {
    const start = `${this.#cookieName(headers)}=`;
    const cookies = String(headers['cookie'] ?? '').split(/; */);
    const half = cookies.find((one) => one.startsWith(start))?.slice(start.length) ?? '';
    return proof.length === proofLength ? tokenOfLoginCode(half + proof) : '';
  }

  /** With the port, so that dashboards of two clusters on one host do not replace each other's cookie. */
  #cookieName({ host }: Headers): string {
    const [, port = '0'] = /:(\d+)$/.exec(String(host)) ?? [];
    return `${this.#isSecure ? '__Host-' : ''}tessera-${port}`;
  }
}
