/** The Docker daemon that a flag and Docker's variables select. */
import { join } from 'node:path';
import { parseSshAddress } from '#client/ssh-command';
import type { SshAddress } from '#client/ssh-command';
import { UsageError } from '#lib';
import type { Cli } from '../cli.ts';

/** `text` names it in messages. */
export type DockerHost = { readonly text: string } & (
  | { readonly kind: 'unix'; readonly path: string }
  | { readonly kind: 'ssh'; readonly address: SshAddress }
  | {
      readonly kind: 'tcp';
      readonly host: string;
      readonly port: number;
      /** Has ca.pem, cert.pem and key.pem; undefined without TLS. */
      readonly tlsFolder: string | undefined;
    }
);

const tcpSyntax = /^(?:tcp:\/\/)?(?:(\w[\w.-]*)|\[([\da-f:.]+)\])(?::([1-9]\d{0,4}))?\/?$/i;

export function dockerHostOf(flag: string | undefined, env: Cli['env']): DockerHost {
  const source = flag === undefined ? 'DOCKER_HOST' : '--host';
  const text = flag ?? (env['DOCKER_HOST'] || 'unix:///var/run/docker.sock');
  if (/^unix:\/\/./.test(text)) return { kind: 'unix', text, path: text.slice('unix://'.length) };
  if (text.startsWith('ssh://'))
    return { kind: 'ssh', text, address: parseSshAddress(source, text) };
  const [, name, ip, port] = tcpSyntax.exec(text) ?? [];
  const host = name ?? ip;
  // The text is not repeated, since it may contain a password.
  if (host === undefined || Number(port) > 65_535)
    throw new UsageError(
      `${source} is not the address of a Docker daemon: use unix:///PATH, ssh://USER@HOST or tcp://HOST:PORT`,
    );
  const isTls = Boolean(env['DOCKER_TLS_VERIFY'] || env['DOCKER_TLS']);
  const folder =
    env['DOCKER_CERT_PATH'] || env['DOCKER_CONFIG'] || join(env['HOME'] ?? '', '.docker');
  return {
    kind: 'tcp',
    text,
    host,
    port: Number(port ?? (isTls ? 2376 : 2375)),
    tlsFolder: isTls ? folder : undefined,
  };
}
