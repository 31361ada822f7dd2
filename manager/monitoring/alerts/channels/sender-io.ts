/**
 * Sends messages over HTTP and SMTP. The errors of Node.js and the answers of receivers may quote the address, so a
 * failure is described only from its codes.
 */
import type { Ms } from '#lib';
import { sendHttp } from '#lib/http-request-io';
import type { HttpAnswer } from '#lib/http-request-io';
import { AlertChannelType } from '#proto';
import { httpRequestOf } from './http-requests.ts';
import { sendMail } from './mail-io.ts';
import type { AlertSender, SendFailure } from './sender.ts';

const untrusted = "the receiver's certificate is not trusted: give its CA with --ca-file";

const reasons: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'the connection was refused',
  ECONNRESET: 'the receiver closed the connection',
  ECONNECTION: 'the receiver closed the connection',
  ENOTFOUND: 'the host name is unknown',
  EAI_AGAIN: 'the host name could not be resolved',
  EHOSTUNREACH: 'there is no route to the host',
  ENETUNREACH: 'there is no route to the host',
  EPROTO: 'the receiver does not speak TLS',
  CERT_HAS_EXPIRED: "the receiver's certificate has expired",
  ERR_TLS_CERT_ALTNAME_INVALID: "the receiver's certificate is for another name",
  DEPTH_ZERO_SELF_SIGNED_CERT: untrusted,
  SELF_SIGNED_CERT_IN_CHAIN: untrusted,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: untrusted,
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: untrusted,
  EAUTH: 'the mail server refused the user or password',
  ETLS: 'the mail server offers no STARTTLS, which a password needs',
  ESOCKET: 'the connection failed: check the port, the scheme, and whether --ca-file is needed',
  EENVELOPE: 'the mail server refused the sender or the recipients',
  EMESSAGE: 'the mail server refused the message',
};

function reasonOf(error: unknown): string {
  const { code, responseCode } = error as { code?: unknown; responseCode?: unknown };
  const name = typeof code === 'string' && /^[A-Z_\d]{1,60}$/.test(code) ? code : '';
  const reason = reasons[name] ?? `sending failed${name && ` with ${name}`}`;
  return typeof responseCode === 'number' ? `${reason} (${responseCode})` : reason;
}

function failureOf({ status, headers }: HttpAnswer): SendFailure | undefined {
  if (status >= 200 && status < 300) return undefined;
  const isRedirect = status >= 300 && status < 400;
  const advice = isRedirect ? ': redirects are not followed, so use the final address' : '';
  const seconds = Number(headers['retry-after']);
  const error = `the receiver answered with status ${status}${advice}`;
  return seconds > 0 ? { error, retryAfterMs: seconds * 1000 } : { error };
}

export const networkSender =
  (deadlineMs: Ms = 10_000): AlertSender =>
  async (channel, message, stop) => {
    const { spec } = channel;
    const deadline = AbortSignal.timeout(deadlineMs);
    const signal = AbortSignal.any([stop, deadline]);
    try {
      if (spec?.type === AlertChannelType.SMTP) {
        const refused = await sendMail(spec, message, signal);
        if (refused.length === 0) return undefined;
        const error = `the mail server refused ${refused.join(', ')}, and accepted the other recipients`;
        return { error, isPartial: true };
      }
      const limits = { caPem: spec?.caPem ?? '', deadlineMs: 2 * deadlineMs, signal };
      return failureOf(await sendHttp({ ...httpRequestOf(channel, message), ...limits }));
    } catch (error) {
      const isLate = deadline.aborted;
      return { error: isLate ? `no answer within ${deadlineMs / 1000} s` : reasonOf(error) };
    }
  };
