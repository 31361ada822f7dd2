/** Sends a message as a mail in plain text. */
import { Socket } from 'node:net';
import type { AlertChannelSpec } from '#proto';
import { bodyOf, titleOf } from './message-text.ts';
import type { Message } from './outbox.ts';

const bodyLengthMax = 200_000;

/** Rejects with nodemailer's errors. An abort closes the connection. */
export async function sendMail(
  { address, caPem, sender, recipients }: AlertChannelSpec,
  message: Message,
  signal: AbortSignal,
): Promise<void> {
  const { createTransport } = await import('nodemailer');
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
  const send = async (): Promise<void> => {
    await new Promise<void>((resolve) => socket.connect({ host, port }, resolve));
    const transport = createTransport({
      connection: socket,
      host,
      port,
      secure,
      // A password is never sent in the clear.
      ...(user && { auth: { user, pass: pass ?? '' }, requireTLS: true }),
      ...(caPem !== '' && { tls: { ca: caPem } }),
    });
    await transport.sendMail({
      from: sender,
      to: [...recipients],
      subject: titleOf(message),
      text: `${bodyOf(message, { max: bodyLengthMax })}\n`,
      messageId: `<${message.id}@${message.cluster.id}.tessera.internal>`,
      headers: { 'Auto-Submitted': 'auto-generated' },
    });
  };
  try {
    await Promise.race([send(), ended.promise]);
  } finally {
    signal.removeEventListener('abort', onAbort);
    socket.destroy();
  }
}
