/** Sends a message as a mail in plain text. */
import { Socket } from 'node:net';
import { hostname } from 'node:os';
import { hostTrust } from '#lib/trust-io';
import type { AlertChannelSpec } from '#proto';
import { bodyOf, titleOf } from './message-text.ts';
import type { Message } from './outbox.ts';

const bodyLengthMax = 200_000;

/** Relays such as Google's refuse a greeting that is not a domain name. */
export const greetingName = (host: string, sender: string): string | undefined =>
  [host, sender.slice(sender.indexOf('@') + 1)].find((name) => name.includes('.'));

/**
 * Resolves with the recipients that the server has refused while it accepted others. Rejects with nodemailer's errors. An
 * abort closes the connection.
 */
export async function sendMail(
  { address, caPem, sender, recipients }: AlertChannelSpec,
  message: Message,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { createTransport } = await import('nodemailer');
  await hostTrust.readHost();
  signal.throwIfAborted();
  const url = new URL(address);
  const host = url.hostname.replace(/^\[|\]$/g, '');
  const secure = url.protocol === 'smtps:';
  const port = Number(url.port || (secure ? 465 : 587));
  const [user, pass] = [url.username, url.password].map(decodeURIComponent);
  const socket = new Socket();
  const ended = Promise.withResolvers<never>();
  const onAbort = (): void => ended.reject(signal.reason);
  signal.addEventListener('abort', onAbort, { once: true });
  socket.on('error', ended.reject);
  const send = async (): Promise<readonly string[]> => {
    await new Promise<void>((resolve) => socket.connect({ host, port }, resolve));
    const transport = createTransport({
      connection: socket,
      host,
      port,
      secure,
      name: greetingName(hostname(), sender),
      // A password is never sent in the clear.
      ...(user && { auth: { user, pass: pass ?? '' }, requireTLS: true }),
      // Where plain text would be accepted, verifying protects nothing (RFC 7435), and would refuse the self-signed
      // certificate of a stock Postfix.
      tls: caPem === '' ? { rejectUnauthorized: secure || user !== '' } : { ca: caPem },
    });
    const { rejected } = await transport.sendMail({
      from: sender,
      to: [...recipients],
      subject: titleOf(message),
      text: `${bodyOf(message, { max: bodyLengthMax })}\n`,
      messageId: `<${message.id}@${message.cluster.id}.tessera.internal>`,
      headers: { 'Auto-Submitted': 'auto-generated' },
    });
    return rejected.map(String);
  };
  try {
    return await Promise.race([send(), ended.promise]);
  } finally {
    signal.removeEventListener('abort', onAbort);
    socket.destroy();
  }
}
