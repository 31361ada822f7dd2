/** The port of the HTTP API. A service that published it would receive its requests, with their tokens. */
import { ClusterError } from '#lib';
import { managerPortDefault, Protocol } from '#proto';
import type { PortConfig } from '#proto';
import { invalid, requireRange } from '#spec/validation';
import { dynamicPortMax, dynamicPortMin } from '../../leader/allocator/published-ports.ts';
import { portKey } from '../../store/network-keys.ts';
import type { ReadTransaction } from '../../store/types.ts';

const field = 'spec.gateway_port';

/** INVALID_SPEC. */
export function validateGatewayPort(port: number): void {
  requireRange(field, '--gateway-port', port, 0, 65_535);
  if (port === managerPortDefault)
    throw invalid(field, `--gateway-port ${port} is the port of managers: choose another`);
  if (port >= dynamicPortMin && port <= dynamicPortMax)
    throw invalid(
      field,
      `--gateway-port ${port} is in the range that is assigned to services, ${dynamicPortMin} to ${dynamicPortMax}: choose another`,
    );
}

/** The port to store: `current` if none is given, and none for 0. FAILED_PRECONDITION if a service publishes it. */
export function nextGatewayPort(
  tx: ReadTransaction,
  current: number | undefined,
  given: number | undefined,
): number | undefined {
  if (given === undefined || given === current) return current;
  if (given === 0) return undefined;
  for (const { spec } of tx.byIndex('service', 'publishedPort', portKey(Protocol.TCP, given)))
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `--gateway-port ${given} is published by service ${spec?.name ?? ''}: choose another`,
      { details: { field } },
    );
  return given;
}

/** FAILED_PRECONDITION. */
export function requireNotGatewayPort(tx: ReadTransaction, port: PortConfig): void {
  if (port.protocol !== Protocol.TCP) return;
  for (const { spec } of tx.list('cluster'))
    if (spec?.gatewayPort === port.publishedPort)
      throw new ClusterError(
        'FAILED_PRECONDITION',
        `port '${port.publishedPort}' is already in use by the cluster's HTTP API: publish another port`,
        { details: { field: 'spec.endpoint.ports' } },
      );
}
