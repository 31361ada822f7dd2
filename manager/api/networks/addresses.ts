/** Floating addresses. */
import { ClusterError, hasCode, mapBounded, messageOf } from '#lib';
import type { Ms } from '#lib';
import { AddressProbe, AddressProvider, FloatingAddressSpec } from '#proto';
import { ListAddressesResponse, RemoveAddressResponse } from '#proto';
import type { FloatingAddress, Node } from '#proto';
import {
  addressStatus,
  candidatesOf,
  checkedSpec,
  createAddress,
} from '../../ingress/addresses/index.ts';
import { draftAddress, findAddress, ingressNodes, isUp } from '../../ingress/addresses/index.ts';
import {
  machineLabel,
  membersMax,
  moveAddress,
  nextProviderStep,
} from '../../ingress/addresses/index.ts';
import { requireNew, supportsAddresses } from '../../ingress/addresses/index.ts';
import type { Probed } from '../../ingress/addresses/index.ts';
import { firstAnswer } from '../../base/agent-requests/first-answer.ts';
import { tokenIn } from '../../base/hooks/hook.ts';
import type { ControlHandlers, ControlOptions } from '../options.ts';
import { unscoped } from '../../store/unscoped.ts';

type AddressHandlers = Pick<
  ControlHandlers,
  'createAddress' | 'listAddresses' | 'moveAddress' | 'removeAddress'
>;

const probeTimeoutMs: Ms = 15_000;

async function probeOn(
  options: ControlOptions,
  node: Node,
  { address, provider }: FloatingAddressSpec,
  signal: AbortSignal,
): Promise<Probed> {
  const probeAddress = { address, isLan: provider === AddressProvider.LAN };
  const limits = { what: 'checking the address', timeoutMs: probeTimeoutMs, signal };
  try {
    const answer = await firstAnswer(
      options,
      node.id,
      { kind: 'probeAddress', probeAddress },
      limits,
    );
    if (answer?.kind === 'addressProbe') return { node, probe: answer.addressProbe };
    return { node, probe: AddressProbe.create({ obstacle: 'it has not answered' }) };
  } catch (error) {
    if (signal.aborted || hasCode(error, 'NOT_LEADER')) throw error;
    return { node, probe: AddressProbe.create({ obstacle: messageOf(error) }) };
  }
}

/** FAILED_PRECONDITION unless the provider knows the address, and no machine outside the cluster has it. */
async function requireFreeAtProvider(
  { store, clock }: ControlOptions,
  draft: FloatingAddress,
  spec: FloatingAddressSpec,
  signal: AbortSignal,
): Promise<void> {
  const { moverOf } = await import('../../ingress/addresses/providers.ts');
  const tx = store.readSnapshot();
  const machine = await moverOf({ spec, token: tokenIn(tx, spec.secret), clock, signal }).read();
  const label = `'tsctl node update --label-add ${machineLabel}=ID NODE'`;
  if (candidatesOf(tx, draft).length === 0)
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `the server id of no ingress node is known: set each with ${label}`,
    );
  if (nextProviderStep(tx, draft, machine).kind === 'foreign')
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `${spec.address} is in use by the machine ${machine}: unassign it at the provider, or if that is a node, say so with ${label}`,
    );
}

export function addressHandlers(options: ControlOptions): AddressHandlers {
  const { store, clock, random } = options;
  return {
    async createAddress({ spec: given = FloatingAddressSpec.create() }, { signal }) {
      const spec = checkedSpec(given);
      await store.readBarrier(signal);
      store.view((tx) => requireNew(tx, spec));
      const nodes = store.view(ingressNodes).filter((one) => isUp(one) && supportsAddresses(one));
      const probed = await mapBounded(nodes, 4 * membersMax, (node) =>
        probeOn(options, node, spec, signal),
      );
      const draft = draftAddress(spec, probed);
      if (spec.provider !== AddressProvider.LAN)
        await requireFreeAtProvider(options, draft, spec, signal);
      const { value } = await store.update((tx) => createAddress(tx, draft, random));
      return store.view((tx) => addressStatus(tx, tx.get('floatingAddress', value.id) ?? value));
    },

    async listAddresses(_request, { signal }) {
      await store.readBarrier(signal);
      // Like nodes, addresses belong to no stack, and everybody's routes answer at them.
      const addresses = store.view((scoped) => {
        const tx = unscoped(scoped);
        return [...tx.list('floatingAddress')].map((one) => addressStatus(tx, one));
      });
      return ListAddressesResponse.create({ addresses });
    },

    async moveAddress({ address, node }) {
      const { value } = await store.update((tx) => moveAddress(tx, address, node, clock.now()));
      return store.view((tx) => addressStatus(tx, value));
    },

    async removeAddress({ address }) {
      await store.update((tx) => tx.remove('floatingAddress', findAddress(tx, address).id));
      return RemoveAddressResponse.create();
    },
  };
}
