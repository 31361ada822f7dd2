/** A registry with one large image behind a link of limited speed, which all its clients share. */
import { randomFillSync } from 'node:crypto';
import http from 'node:http';
import type { ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { busyboxImage } from '../../../scripts/busybox-image.ts';
import { buildImage } from '../../../scripts/image-archive.ts';
import type { Blob } from '../../../scripts/image-archive.ts';

const pieceBytes = 256 << 10;

export class SlowRegistry {
  /** Bytes per second. */
  bytesPerSecond: number;
  /** Bytes of layers that were sent. */
  sentBytes = 0;
  readonly #documents = new Map<string, Blob>();
  readonly #blobs = new Map<string, Uint8Array>();
  /** When the link is free again. */
  #freeAtMs = 0;
  readonly #server = http.createServer((request, response) => {
    void this.#answer(request.url ?? '', response).catch(() => response.destroy());
  });

  constructor(bytesPerSecond: number) {
    this.bytesPerSecond = bytesPerSecond;
  }

  /** Adds an image whose layers have these sizes. Their content is random, like compressed data. */
  async add(name: string, layerBytes: readonly number[]): Promise<void> {
    const base = busyboxImage([]);
    const layers = layerBytes.map((size, i) => {
      const content = randomFillSync(Buffer.allocUnsafe(size));
      return [{ kind: 'file', path: `data${i}`, content } as const];
    });
    const compression = 'none';
    const image = await buildImage({ ...base, compression, layers: [...base.layers, ...layers] });
    for (const { digest, bytes } of [...image.layers, image.config]) this.#blobs.set(digest, bytes);
    this.#documents.set(`/v2/${name}/manifests/1`, image.manifest);
    this.#documents.set(`/v2/${name}/manifests/${image.manifest.digest}`, image.manifest);
  }

  /** Resolves to its HOST:PORT. */
  async start(address: string): Promise<string> {
    await new Promise<void>((resolve) => this.#server.listen(0, address, resolve));
    return `${address}:${(this.#server.address() as AddressInfo).port}`;
  }

  async stop(): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  async #answer(url: string, response: ServerResponse): Promise<void> {
    const document = this.#documents.get(url);
    const bytes = document?.bytes ?? this.#blobs.get(url.split('/').at(-1) ?? '');
    if (url === '/v2/') response.end('{}');
    else if (bytes === undefined) response.writeHead(404).end();
    else {
      const type = document?.mediaType ?? 'application/octet-stream';
      response.writeHead(200, { 'content-type': type, 'content-length': bytes.length });
      for (let at = 0; at < bytes.length; at += pieceBytes) {
        const piece = bytes.subarray(at, at + pieceBytes);
        await this.#pass(piece.length);
        if (response.destroyed) return;
        if (document === undefined) this.sentBytes += piece.length;
        if (!response.write(piece)) await new Promise((resolve) => response.once('drain', resolve));
      }
      response.end();
    }
  }

  /** Waits until the link has carried the bytes. */
  async #pass(bytes: number): Promise<void> {
    const nowMs = performance.now();
    this.#freeAtMs = Math.max(this.#freeAtMs, nowMs) + (bytes * 1_000) / this.bytesPerSecond;
    if (this.#freeAtMs - nowMs > 5) await sleep(this.#freeAtMs - nowMs);
  }
}
