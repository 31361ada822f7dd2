/** Floating addresses: listing them, waiting for a holder, and creating those that a stack asks for. */
import { ClusterError, formatIpAddress, hasCode, messageOf, parseIpAddress, sleep } from '#lib';
import type { Ms } from '#lib';
import { AddressProvider, ControlService, FloatingAddressSpec } from '#proto';
import type { AddressStatus, ServiceSpec } from '#proto';
import { addressesLabel } from '#spec/addresses-label';
import type { Connection } from './connection.ts';
import type { WaitContext } from './reconnect.ts';

/** The managers ask the nodes, and then the provider. */
export const createLimits = { deadlineMs: 120_000 } as const;
const pollMs: Ms = 500;
/** Nodes that do not hear each other need this long to take the address one after the other, and to report it. */
const steadyMs: Ms = 3_000;

/** None from managers that do not know floating addresses. */
export async function listAddresses(connection: Connection): Promise<readonly AddressStatus[]> {
  try {
    return (await connection.call(ControlService.listAddresses, {})).addresses;
  } catch (error) {
    if (hasCode(error, 'UNIMPLEMENTED')) return [];
    throw error;
  }
}

export const addressText = ({ address }: AddressStatus): string => address?.spec?.address ?? '';

export async function getAddress(connection: Connection, text: string): Promise<AddressStatus> {
  const parsed = parseIpAddress(text);
  const shortest = parsed === undefined ? text : formatIpAddress(parsed);
  const found = (await listAddresses(connection)).find((one) => addressText(one) === shortest);
  if (found !== undefined) return found;
  throw new ClusterError(
    'NOT_FOUND',
    `floating address '${text}' not found: see 'tsctl address ls'`,
  );
}

/** Waits until exactly one node holds an address that was just created or moved; FAILED_PRECONDITION if none does in time. */
export async function awaitHolder(
  { clock, signal }: WaitContext,
  connection: Connection,
  started: AddressStatus,
): Promise<AddressStatus> {
  const text = addressText(started);
  const wantedId = started.address?.move?.nodeId;
  const isLan = started.address?.spec?.provider === AddressProvider.LAN;
  const endMs = clock.monotonic() + (isLan ? 30_000 : 190_000);
  let unsteadyAtMs = clock.monotonic();
  for (;;) {
    const status = await getAddress(connection, text);
    const { holders, nodes, problem, address } = status;
    const isThere = nodes.some(
      ({ nodeId, isHolder }) => isHolder && nodeId === (wantedId ?? nodeId),
    );
    const isHeld = isThere && holders.length === 1 && address?.move === undefined;
    if (!isHeld) unsteadyAtMs = clock.monotonic();
    const neededMs = isLan && wantedId === undefined ? steadyMs : 0;
    if (isHeld && clock.monotonic() - unsteadyAtMs >= neededMs) return status;
    const hasEnded = wantedId !== undefined && address?.move === undefined;
    if (!isHeld && (hasEnded || clock.monotonic() > endMs))
      throw new ClusterError(
        'FAILED_PRECONDITION',
        `${text} ${wantedId === undefined ? 'was created, but does not work yet' : 'was not moved'}: ${problem || `${holders.join()} holds it`}`,
      );
    await sleep(clock, pollMs, signal);
  }
}

/** Those that the services ask for, and the cluster lacks. */
export async function missingAddresses(
  connection: Connection,
  services: readonly ServiceSpec[],
): Promise<ReadonlySet<string>> {
  const wanted = new Set(
    services.flatMap(({ labels }) => labels[addressesLabel]?.split(',') ?? []),
  );
  if (wanted.size === 0) return wanted;
  const present = await listAddresses(connection).catch(() => []);
  return wanted.difference(new Set(present.map(addressText)));
}

export const clusterWideText =
  "it stays when the stack is removed, and the names in DNS zones point at the cluster's oldest address";

/** Creates the addresses that the services ask for. Returns a warning for each, whether it was created or not. */
export async function provideAddresses(
  connection: Connection,
  services: readonly ServiceSpec[],
): Promise<readonly string[]> {
  const warnings: string[] = [];
  for (const address of await missingAddresses(connection, services))
    try {
      const spec = FloatingAddressSpec.create({ address });
      await connection.call(ControlService.createAddress, { spec }, createLimits);
      warnings.push(`the floating address ${address} was created: ${clusterWideText}`);
    } catch (error) {
      if (hasCode(error, 'ALREADY_EXISTS')) continue;
      const why = hasCode(error, 'PERMISSION_DENIED')
        ? `ask an admin to run 'tsctl address create ${address}'`
        : messageOf(error);
      warnings.push(`the ports are published on the nodes, but not at ${address}: ${why}`);
    }
  return warnings;
}
