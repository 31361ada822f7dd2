/** The backend that passes requests to the HTTP API of the managers. Pure. */
import { formatIpAddress, parseIpAddress } from '#lib';
import type { GatewayTarget } from '#proto';

export const gatewayCaFile = 'gateway-ca.crt';

/** The common name of the managers' certificates for the HTTP API. The certificates of nodes, from the same CA, lack it. */
const serverName = 'tessera-gateway';

/** Undefined if the target is malformed. */
export function gatewayRules(
  { addresses, key }: GatewayTarget,
  port: number,
  directory: string,
): string[] | undefined {
  if (!/^[\da-f]{32,128}$/.test(key)) return undefined;
  // From 3.3 on, HAProxy would otherwise send the request's Host as the server name, and verify that instead.
  const tls = `ssl verify required ca-file ${directory}/${gatewayCaFile} verifyhost ${serverName} sni str(${serverName})`;
  const hosts = addresses
    .flatMap((text) => parseIpAddress(text) ?? [])
    .map((one) => (one.family === 4 ? formatIpAddress(one) : `[${formatIpAddress(one)}]`));
  return [
    // The managers limit connections without a valid token, so clients must not share one.
    'http-reuse never',
    'option http-server-close',
    `http-request set-header tessera-client "${key} %[var(txn.client)] %[src_port]"`,
    ...hosts.map((host, at) => `server manager_${at} ${host}:${port} ${tls}`),
  ];
}
