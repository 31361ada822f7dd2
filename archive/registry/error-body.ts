/** What a registry or its token server says in the body of an error response. Pure. */
import * as v from 'valibot';

/** How much of an error's body is read. */
export const errorBodyBytesMax = 8 << 10;
const textLengthMax = 300;

const text = v.fallback(v.string(), '');
/** `errors` is the distribution API's format, `error_description` OAuth2's, `details` that of Docker Hub's token server. */
const bodySchema = v.object({
  errors: v.fallback(v.array(v.object({ code: text, message: text })), []),
  error_description: text,
  details: text,
  message: text,
  error: text,
});

function messageIn(body: string): string {
  try {
    const json = v.parse(bodySchema, JSON.parse(body));
    const listed = json.errors.map(({ code, message }) => message || code).join('; ');
    return listed || json.error_description || json.details || json.message || json.error;
  } catch {
    // Proxies and blob stores answer with text, HTML or XML.
    const title = /<(?:title|message)>([^<]+)/i.exec(body)?.[1];
    return title ?? body.replaceAll(/<[^<>]*>/g, ' ');
  }
}

/**
 * ` (TEXT)` for the end of an error message: one bounded line without control characters. Empty if the body says nothing,
 * or repeats one of `secrets`.
 */
export function explanationOf(body: Uint8Array, secrets: readonly string[]): string {
  const message = messageIn(new TextDecoder().decode(body.subarray(0, errorBodyBytesMax)));
  if (secrets.some((secret) => secret !== '' && message.includes(secret))) return '';
  const line = message.replaceAll(/[\s\p{Cc}\p{Cf}]+/gu, ' ').trim();
  if (line === '') return '';
  const cut = line.slice(0, textLengthMax).toWellFormed();
  return ` (${cut}${line.length > textLengthMax ? '...' : ''})`;
}
