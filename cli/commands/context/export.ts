import type { Connection } from '#client/connection';
import { defaultContextName } from '#client/contexts-io';
import { isSsh } from '#client/ssh-command';
import { ClusterError, UsageError } from '#lib';
import { ControlService, LocalService } from '#proto';
import { dateText, lifeOf } from '../../access/expiry.ts';
import { addGrantFlags, grantsOf } from '../../access/grants.ts';
import type { GrantOptions } from '../../access/grants.ts';
import type { Cli } from '../../cli.ts';
import type { CommandModule } from '../../command.ts';
import { makeClientKey } from '../../docker/client-certificate-io.ts';
import { NewDockerContext } from '../../docker/context-files-io.ts';
import { addExamples } from '../../flags/shared-flags.ts';

interface Options extends GrantOptions {
  readonly docker?: boolean;
  readonly name?: string;
  readonly address?: string;
  readonly expires?: string;
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        'Creates a context for the docker CLI that reaches the same cluster. A socket or an SSH address stays one, ' +
          'with the rights of an admin. For a user, and with --role, the context gets a client certificate for the ' +
          "gateway port. The certificate is a token: 'tsctl token ls' lists it, and 'tsctl token rm' revokes it.",
      )
      .argument('[CONTEXT]', 'context to export (default: the current context)')
      .option('--docker', "write it to docker's configuration (required)")
      .option('--name <name>', "name in docker (default: the context's name, or tessera)")
      .optionsGroup('Client certificate:');
    addGrantFlags(command)
      .option('--expires <duration>', 'how long it is valid, at most 3650d (default 90d)')
      .option('--address <host>', 'HOST or HOST:PORT of the manager that docker calls')
      .optionsGroup('Options:');
    addExamples(command, [
      'tsctl context export --docker prod',
      'docker --context prod service ls',
      '# A read-only certificate for a tool',
      'tsctl context export --docker --name monitoring --role viewer',
    ]);
    command.action(async (given: string | undefined, options: Options) => {
      if (options.docker !== true)
        throw new UsageError("--docker is required: contexts are exported for docker's clients");
      const connection = await cli.connect(given);
      const { host, context = defaultContextName } = connection.target;
      const name = options.name ?? (context === defaultContextName ? 'tessera' : context);
      const made = new NewDockerContext(cli.env, name);
      const { role, stack, hostAccess, expires, address } = options;
      const needsCertificate =
        !host.includes('://') ||
        [role, stack, hostAccess, expires, address].some((one) => one !== undefined);
      if (needsCertificate) await exportCertificate(cli, connection, made, options);
      else await exportSocket(cli, connection, made);
      cli.terminal.err(`Select the context with 'docker context use ${name}'.\n`);
      cli.terminal.out(`${name}\n`);
    });
  },
};

async function exportSocket(
  cli: Cli,
  connection: Connection,
  made: NewDockerContext,
): Promise<void> {
  const socket = (await connection.call(LocalService.info)).host?.dockerSocket ?? '';
  if (socket === '')
    throw new ClusterError(
      'FAILED_PRECONDITION',
      "this daemon has no socket for docker: upgrade it, or check 'tsctl info' and its --docker-socket",
    );
  const { host } = connection.target;
  if (!isSsh(host)) return made.save(`unix://${socket}`, 'Tessera');
  // Older versions of docker refuse an address with a path.
  made.save(host.replace(/^(ssh:\/\/[^/]+).*/, '$1'), 'Tessera');
  cli.terminal.err(
    "Through SSH, docker uses the account's current docker context on the host. Run this there once:\n\n" +
      '    tsctl context export --docker default && docker context use tessera\n\n' +
      "For a host without docker, see 'tsctl dial-stdio --help'.\n",
  );
}

async function exportCertificate(
  cli: Cli,
  connection: Connection,
  made: NewDockerContext,
  options: Options,
): Promise<void> {
  const lifeMs = lifeOf(options.expires);
  if (!/^(?:[\w.-]+|\[[\da-f:.]+\])(?::\d{1,5})?$/i.test(options.address ?? 'none'))
    throw new UsageError(`--address '${options.address}' is not valid: use HOST or HOST:PORT`);
  const { cluster } = await connection.call(ControlService.getCluster);
  const port = cluster?.spec?.gatewayPort ?? 0;
  if (port === 0)
    throw new ClusterError(
      'FAILED_PRECONDITION',
      "a client certificate needs the gateway port: have an admin run 'tsctl cluster update --gateway-port 7443'",
    );
  const grants = grantsOf(options, (await connection.call(ControlService.whoAmI)).grants);
  const key = await makeClientKey();
  const suffix = Buffer.from(key.digest).toString('hex', 0, 3);
  const name = `docker-${made.name.replaceAll(/[^a-zA-Z0-9]+/g, '-').slice(0, 32)}-${suffix}`;
  const request = { name, grants, lifeMs, clientKeyDigest: key.digest };
  const answer = await connection.call(ControlService.createToken, request);
  const { id = '', expiresAtMs = 0 } = answer.credential ?? {};
  try {
    if (answer.token !== '')
      throw new ClusterError(
        'UNIMPLEMENTED',
        "the leader is too old for Docker's API: upgrade the managers",
      );
    // The certificate of a manager is valid for its advertised address.
    const address = options.address ?? (answer.managerAddresses[0] ?? '').replace(/:\d+$/, '');
    const roots = [cluster?.rootCa, cluster?.rootRotation];
    made.save(
      `tcp://${address}${/:\d+$/.test(address) ? '' : `:${port}`}`,
      `Tessera, token ${name}`,
      {
        ca: roots.map((root) => new TextDecoder().decode(root?.certificatePem)).join(''),
        cert: await key.certificatePem(id, cli.clock.now(), expiresAtMs),
        key: key.keyPem,
      },
    );
  } catch (error) {
    await connection.call(ControlService.removeToken, { ref: id }).catch(() => {
      cli.terminal.err(`tsctl: warning: an unused token is left: run 'tsctl token rm ${name}'\n`);
    });
    throw error;
  }
  cli.terminal.err(
    `The certificate is valid until ${dateText(expiresAtMs)}. Revoke it with 'tsctl token rm ${name}'.\n` +
      `For other tools: DOCKER_CERT_PATH=${made.tlsFolder}\n`,
  );
}
