/** Requests to a provider: with a deadline and a size limit, without redirects, through the daemon's proxy. */
import { ClusterError, messageOf } from '#lib';
import { isSecureUrl, sendHttp } from '#lib/http-request-io';
import type { HttpAnswer } from '#lib/http-request-io';

export type Json = Readonly<Record<string, unknown>>;

export interface ProviderRequest {
  readonly url: string;
  readonly caPem: string;
  /** Makes it a POST. */
  readonly form?: Readonly<Record<string, string>>;
  readonly authorization?: string | undefined;
}

/** The JSON object of an answer below status 500; for 429 an empty one. UNAVAILABLE. */
export async function askProvider(
  request: ProviderRequest,
): Promise<{ readonly status: number; readonly body: Json }> {
  try {
    const { status, text } = await send(request);
    if (status === 429) return { status, body: {} };
    if (status >= 500 || !text.trimStart().startsWith('{'))
      throw new Error(`status ${status}${status >= 500 ? '' : ' without a JSON object'}`);
    return { status, body: parsed(text) };
  } catch (cause) {
    const reason = messageOf(cause);
    throw new ClusterError('UNAVAILABLE', `cannot ask the provider at ${request.url}: ${reason}`);
  }
}

/** The parser's own error would quote the text, which may contain a token. */
function parsed(text: string): Json {
  try {
    return JSON.parse(text) as Json;
  } catch {
    throw new Error('the answer is not valid JSON');
  }
}

async function send({ url, caPem, form, authorization }: ProviderRequest): Promise<HttpAnswer> {
  if (!isSecureUrl(url)) throw new Error('it is not an https:// URL');
  return sendHttp({
    url,
    caPem,
    method: form === undefined ? 'GET' : 'POST',
    headers: {
      accept: 'application/json',
      ...(form !== undefined && { 'content-type': 'application/x-www-form-urlencoded' }),
      ...(authorization !== undefined && { authorization }),
    },
    body: form && new URLSearchParams(form).toString(),
  });
}
