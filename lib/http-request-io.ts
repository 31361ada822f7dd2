/** One HTTP request: with a deadline and a size limit, without redirects, HTTPS through the proxy of the environment. */

export interface HttpRequest {
  readonly url: string;
  readonly method: 'GET' | 'HEAD' | 'POST';
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | undefined;
  /** Roots to trust instead of the system's; '' = the system's. */
  readonly caPem?: string;
  /** Default: 10 s. */
  readonly deadlineMs?: number;
  readonly signal?: AbortSignal;
}

export interface HttpAnswer {
  readonly status: number;
  /** Names are in lower case. */
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  readonly text: string;
}

const answerLengthMax = 1 << 20;

export const isLoopback = ({ hostname }: URL): boolean =>
  /^(?:127(?:\.\d+){3}|\[::1\]|localhost)$/.test(hostname);

/** HTTPS, or HTTP to this host. */
export function isSecureUrl(text: string): boolean {
  const url = URL.parse(text);
  if (url === null || url.username !== '' || url.password !== '') return false;
  return url.protocol === 'https:' || (url.protocol === 'http:' && isLoopback(url));
}

/** Resolves with any status. */
export async function sendHttp(request: HttpRequest): Promise<HttpAnswer> {
  const { method, body, caPem = '', deadlineMs = 10_000, signal } = request;
  const { http, https } = await import('./http-io.ts');
  const url = new URL(request.url);
  const isTls = url.protocol === 'https:';
  if (isTls) await (await import('./trust-io.ts')).hostTrust.readHost();
  const tls = {
    ...(!isLoopback(url) && { proxyEnv: process.env }),
    ...(caPem !== '' && { ca: caPem }),
  };
  const deadline = AbortSignal.timeout(deadlineMs);
  const options = {
    method,
    agent: isTls ? new https.Agent(tls) : new http.Agent(),
    signal: signal === undefined ? deadline : AbortSignal.any([signal, deadline]),
    headers: { 'user-agent': 'tessera', ...request.headers },
  };
  return new Promise((resolve, reject) => {
    const fail = (error: Error): void =>
      reject(deadline.aborted ? new Error(`no answer within ${deadlineMs / 1000} s`) : error);
    const sent = (isTls ? https : http).request(url, options, (answer) => {
      let text = '';
      answer.setEncoding('utf8').on('error', fail);
      answer.on('data', (part: string) => {
        text += part;
        if (text.length > answerLengthMax)
          sent.destroy(new Error('the answer is larger than 1 MiB'));
      });
      answer.on('end', () =>
        resolve({ status: answer.statusCode ?? 0, headers: answer.headers, text }),
      );
    });
    sent.on('error', fail).end(body);
  });
}
