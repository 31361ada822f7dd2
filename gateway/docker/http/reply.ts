/** What a route answers. */
type Headers = Readonly<Record<string, string>>;
export type Chunks = AsyncIterable<Uint8Array | string>;

export type Reply =
  | {
      readonly kind: 'whole';
      readonly status: number;
      readonly headers: Headers;
      readonly body: string;
    }
  | {
      readonly kind: 'stream';
      readonly headers: Headers;
      readonly chunks: Chunks;
      readonly options: StreamOptions;
    }
  | {
      readonly kind: 'hijack';
      readonly isTty: boolean;
      readonly run: (input: AsyncIterable<Uint8Array>) => Chunks;
    };

export interface StreamOptions {
  readonly headers?: Headers;
  /** The header waits for the first chunk, so that an error before it has its own status. Default: it is sent at once. */
  readonly waitsForFirst?: boolean;
  /** The last chunk, if the stream fails after the header. Default: the connection is cut, so that the client notices. */
  readonly errorChunk?: (message: string) => Uint8Array | string;
}

/** With a charset, Go clients print the JSON of an error instead of its message. */
const jsonType = 'application/json';

export const json = (value: unknown, status = 200, headers: Headers = {}): Reply => ({
  kind: 'whole',
  status,
  headers: { 'content-type': jsonType, ...headers },
  body: `${JSON.stringify(value)}\n`,
});

export const empty = (status = 200, headers: Headers = {}): Reply => ({
  kind: 'whole',
  status,
  headers,
  body: '',
});

/** Chunks are read only as fast as the client takes them. They must end when the request's signal is aborted. */
export const stream = (type: string, chunks: Chunks, options: StreamOptions = {}): Reply => ({
  kind: 'stream',
  headers: { 'content-type': type, ...options.headers },
  chunks,
  options,
});

/** One JSON value a line. */
export function jsonLines(values: AsyncIterable<unknown>, options: StreamOptions = {}): Reply {
  async function* lines(): AsyncGenerator<string> {
    for await (const value of values) yield `${JSON.stringify(value)}\n`;
  }
  return stream(jsonType, lines(), options);
}

/** The messages of a pull or a load. An error after the first one is the last message. */
export const progress = (messages: AsyncIterable<unknown>): Reply =>
  jsonLines(messages, {
    waitsForFirst: true,
    errorChunk: (message) => `${JSON.stringify({ errorDetail: { message }, error: message })}\n`,
  });

const frameTypes = { stdout: 1, stderr: 2, error: 3 } as const;

/** Output of a container without a terminal. `error` makes the client fail with that text. */
export function frame(type: keyof typeof frameTypes, data: Uint8Array | string): Uint8Array {
  const bytes = typeof data === 'string' ? new TextEncoder().encode(data) : data;
  const framed = new Uint8Array(8 + bytes.length);
  framed[0] = frameTypes[type];
  new DataView(framed.buffer).setUint32(4, bytes.length);
  framed.set(bytes, 8);
  return framed;
}

/** The content type of a container's output. Without a terminal it is in frames, whatever the type says. */
export const outputType = (version: number, isTty: boolean): string =>
  `application/vnd.docker.${version >= 42 && !isTty ? 'multiplexed' : 'raw'}-stream`;

export const outputError = (isTty: boolean, message: string): Uint8Array | string =>
  isTty ? `${message}\r\n` : frame('error', `${message}\n`);

/**
 * Takes over the connection, for attach and exec. `input` ends when the client closes its side, and the connection when
 * the chunks end. Without a terminal, they must be frames. An error of `run` is written to the output.
 */
export const hijack = (
  isTty: boolean,
  run: (input: AsyncIterable<Uint8Array>) => Chunks,
): Reply => ({ kind: 'hijack', isTty, run });
