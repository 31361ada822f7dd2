/** Serves the page. Its files hold nothing of the cluster, so they need no login. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { gunzipSync } from 'node:zlib';
import { HttpError } from '../errors.ts';
import { loadPageFiles } from './files-io.ts';
import type { PageFiles } from './files-io.ts';

const types: Readonly<Record<string, string>> = {
  html: 'text/html; charset=utf-8',
  js: 'text/javascript; charset=utf-8',
  css: 'text/css; charset=utf-8',
  svg: 'image/svg+xml',
};

/** xterm.js inserts style elements, so the terminal has a page of its own, which the main page may frame. */
function policyOf(isTerminal: boolean): string {
  return [
    "default-src 'none'",
    "script-src 'self'",
    `style-src 'self'${isTerminal ? " 'unsafe-inline'" : ''}`,
    "img-src 'self'",
    "connect-src 'self'",
    "frame-src 'self'",
    `frame-ancestors ${isTerminal ? "'self'" : "'none'"}`,
    "base-uri 'none'",
    "form-action 'none'",
    // No text can become markup, not even by a mistake in the page.
    "require-trusted-types-for 'script'",
    "trusted-types 'none'",
  ].join('; ');
}

/** Every view has a URL, and all of them get the same page. Undefined if a program asks for one, and not a browser. */
export function fileNameOf(path: string, { method, headers }: IncomingMessage): string | undefined {
  if ((method !== 'GET' && method !== 'HEAD') || path.startsWith('/api/')) return undefined;
  if (path.startsWith('/assets/')) return path.slice('/assets/'.length).replace(/\.html$/, '');
  if (headers.accept?.includes('text/html') !== true) return undefined;
  return path === '/terminal' ? 'terminal.html' : 'index.html';
}

export class Page {
  #files: Promise<PageFiles> | undefined;

  /** UNAVAILABLE. A later call tries again. */
  load(): Promise<PageFiles> {
    this.#files ??= loadPageFiles().catch((error: unknown) => {
      this.#files = undefined;
      throw error;
    });
    return this.#files;
  }

  async send(name: string, { headers }: IncomingMessage, response: ServerResponse): Promise<void> {
    const zipped = (await this.load()).get(name);
    if (zipped === undefined)
      throw new HttpError(404, 'NOT_FOUND', 'no such file: reload the page');
    const isZipped = /\bgzip\b/.test(headers['accept-encoding'] ?? '');
    const bytes = isZipped ? zipped : gunzipSync(zipped);
    const ending = name.slice(name.lastIndexOf('.') + 1);
    response.writeHead(200, {
      'content-type': types[ending] ?? 'application/octet-stream',
      'content-length': bytes.length,
      ...(isZipped && { 'content-encoding': 'gzip' }),
      vary: 'accept-encoding',
      // The names of all other files change with their content.
      'cache-control': ending === 'html' ? 'no-store' : 'max-age=31536000, immutable',
      'content-security-policy': policyOf(name === 'terminal.html'),
      'cross-origin-opener-policy': 'same-origin',
      'cross-origin-resource-policy': 'same-origin',
      'referrer-policy': 'same-origin',
      'x-content-type-options': 'nosniff',
    });
    response.end(bytes);
  }
}
