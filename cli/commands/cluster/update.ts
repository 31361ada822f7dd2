import { ControlService, ClusterSpec } from '#proto';
import { ClusterError, UsageError } from '#lib';
import type { CommandModule } from '../../command.ts';
import { addExamples } from '../../flags/shared-flags.ts';
import { untilFresh } from '#client/updates';
import { addClusterFlags, withClusterFlags } from '../../cluster/cluster-flags.ts';
import { asCalled } from '../../flags/swarm-alias.ts';
import { unlockAdvice } from '../../cluster/unlock-advice.ts';
import type { ClusterFlags } from '../../cluster/cluster-flags.ts';
import { hasLogRetentionFlags } from '../../cluster/log-flags.ts';
import { reportGateways } from '../../cluster/gateway-port.ts';
import { parseInteger } from '#spec/scalars/integer';
import { acmeChangeOf, addAcmeFlags } from '../../cluster/acme-flags.ts';
import type { AcmeFlags } from '../../cluster/acme-flags.ts';
import { addIngressFlags, hasIngressFlags, withIngressFlags } from '../../cluster/ingress-flags.ts';
import type { IngressFlags } from '../../cluster/ingress-flags.ts';
import { warnWithoutIngressNode } from '../../route/ingress-warning.ts';

const gatewayVersion = 4;
const logsVersion = 5;
const copiesVersion = 8;

export const command: CommandModule = {
  configure(command, cli) {
    addClusterFlags(command);
    command
      .optionsGroup('Cluster:')
      .option(
        '--gateway-port <port>',
        'serve the HTTP API on this port of managers; 0 = off (default 0)',
      )
      .option('--volume-copies <n>', 'copies of new volumes with a size: 1 or 2 (default 1)')
      .optionsGroup('Options:');
    addIngressFlags(command);
    addAcmeFlags(command);
    addExamples(command, [
      'tsctl cluster update --task-history-limit 2',
      'tsctl cluster update --cert-expiry 720h',
      'tsctl cluster update --auto-rebalance on',
      'tsctl cluster update --log-retention 30d --log-disk-limit 10g',
      'tsctl cluster update --volume-copies 2',
      '# Pack tasks onto as few nodes as possible',
      'tsctl cluster update --strategy binpack --score-weight resources=3',
      '# Serve the API as JSON over HTTPS',
      'tsctl cluster update --gateway-port 7443',
      'tsctl cluster update --gateway-route tessera.example.com',
      '# Serve routes on two nodes behind a load balancer',
      'tsctl cluster update --ingress-node-label edge \\',
      '  --ingress-proxy-protocol 10.1.0.0/24',
      "# Get the certificates of routes from Let's Encrypt",
      'tsctl cluster update --acme-email admin@example.com',
      '# Turn autolock on, and off again',
      'tsctl cluster update --autolock',
      'tsctl cluster update --autolock=false',
    ]);
    command.action(
      async (
        options: ClusterFlags &
          IngressFlags &
          AcmeFlags & { readonly gatewayPort?: string; readonly volumeCopies?: string },
      ) => {
        if (Object.keys(options).length === 0)
          throw new UsageError("nothing to change: see 'tsctl cluster update --help'");
        withClusterFlags(ClusterSpec.create(), options);
        const port = options.gatewayPort;
        const gatewayPort =
          port === undefined ? undefined : parseInteger('--gateway-port', port, 0, 65_535);
        const copies = options.volumeCopies;
        const volumeCopies =
          copies === undefined ? undefined : parseInteger('--volume-copies', copies, 1, 2);
        const acme = await acmeChangeOf(cli, options);
        const connection = await cli.connect();
        await untilFresh(async () => {
          const { cluster } = await connection.call(ControlService.getCluster);
          // An older leader would store the field without knowing it.
          if (
            (gatewayPort !== undefined || acme !== undefined || hasIngressFlags(options)) &&
            (cluster?.storeVersion ?? 0) < gatewayVersion
          )
            throw new ClusterError(
              'FAILED_PRECONDITION',
              `${gatewayPort === undefined ? 'a setting of routes' : '--gateway-port'} needs cluster version ${gatewayVersion}: update tesserad on all managers, see 'tsctl cluster status'`,
            );
          if (hasLogRetentionFlags(options) && (cluster?.storeVersion ?? 0) < logsVersion)
            throw new ClusterError(
              'FAILED_PRECONDITION',
              `the limits of logs need cluster version ${logsVersion}: update tesserad on all managers, see 'tsctl cluster status'`,
            );
          if (volumeCopies !== undefined && (cluster?.storeVersion ?? 0) < copiesVersion)
            throw new ClusterError(
              'FAILED_PRECONDITION',
              `--volume-copies needs cluster version ${copiesVersion}: update tesserad on all managers, see 'tsctl cluster status'`,
            );
          const ingress = withIngressFlags(cluster?.spec?.ingress, options);
          await connection.call(ControlService.updateCluster, {
            acmeCredentials: acme?.credentials,
            version: cluster?.meta?.version ?? 0,
            spec: {
              ...withClusterFlags(cluster?.spec ?? ClusterSpec.create(), options),
              gatewayPort,
              volumeCopies,
              ingress: acme?.apply(ingress) ?? ingress,
            },
          });
        });
        cli.terminal.out('Cluster updated.\n');
        if (options.ingressNodeLabel) await warnWithoutIngressNode(cli, connection);
        if (options.autolock === true) {
          const { unlockKey } = await connection.call(ControlService.getUnlockKey);
          cli.terminal.out(asCalled(command, unlockAdvice(unlockKey)));
        }
        if (gatewayPort !== undefined && gatewayPort > 0)
          await reportGateways(cli, connection, gatewayPort);
      },
    );
  },
};
