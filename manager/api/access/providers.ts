import { ClusterError, newId } from '#lib';
import {
  ListProvidersResponse,
  Provider,
  ProviderChanged,
  ProviderType,
  formatLoginAddress,
} from '#proto';
import type { ProviderSpec } from '#proto';
import { quoted } from '#spec/validation';
import { pinOf } from '../../access/auth/credentials.ts';
import { ProviderClient } from '../../access/auth/oidc/provider-client-io.ts';
import { checkedProvider, checkedRule } from '../../access/auth/oidc/requests.ts';
import { checkedGrants } from '../../access/auth/requests.ts';
import { requireSubject } from '../../access/auth/subject.ts';
import { clusterOf } from '../../base/objects/refs.ts';
import type { ReadTransaction } from '../../store/types.ts';
import { managerAddresses } from '../cluster/manager-status.ts';
import type { ControlHandlers, ControlOptions } from '../options.ts';

type ProviderHandlers = Pick<
  ControlHandlers,
  | 'createProvider'
  | 'updateProvider'
  | 'listProviders'
  | 'removeProvider'
  | 'createLoginRule'
  | 'removeLoginRule'
>;

const providerCountMax = 12;
/** With its rules: about 1,500 of the usual size. All providers fit into one answer. */
const providerBytesMax = 256 << 10;

function findProvider(tx: ReadTransaction, name: string): Provider {
  const provider = tx.byName('provider', name);
  if (provider !== undefined) return provider;
  throw new ClusterError(
    'NOT_FOUND',
    `provider ${quoted(name)} not found: see 'tsctl auth-provider ls'`,
  );
}

/** A user, and a job's token, must belong to one provider. */
function requireRoom(tx: ReadTransaction, { name, type, issuer }: ProviderSpec): void {
  const isForPeople = (one: ProviderType): boolean => one === ProviderType.OIDC;
  const same =
    tx.byName('provider', name) ??
    [...tx.list('provider')].find(
      ({ spec }) => spec?.issuer === issuer && isForPeople(spec.type) === isForPeople(type),
    );
  if (same !== undefined)
    throw new ClusterError(
      'ALREADY_EXISTS',
      `provider ${same.spec?.name} already exists, with the issuer ${same.spec?.issuer}: change it with 'tsctl auth-provider update'`,
    );
  if (tx.count('provider') >= providerCountMax)
    throw new ClusterError(
      'LIMIT_EXCEEDED',
      `the cluster has ${providerCountMax} providers: remove one first`,
    );
}

/** OpenID Connect providers, and the rules that give roles to their people and jobs. */
export function providerHandlers(options: ControlOptions): ProviderHandlers {
  const { store, clock, random } = options;
  const changed = ProviderChanged.create();
  /** UNAVAILABLE would tell the client that the manager is the problem. */
  const reach = (spec: ProviderSpec): Promise<void> =>
    new ProviderClient(spec, clock).check().catch((cause: Error) => {
      throw new ClusterError('FAILED_PRECONDITION', cause.message, { cause });
    });
  return {
    async createProvider(request) {
      const spec = checkedProvider(request.spec);
      await reach(spec);
      await store.update((tx) => {
        requireRoom(tx, spec);
        tx.create('provider', Provider.create({ id: newId(random), spec }));
      });
      return changed;
    },

    async updateProvider(request) {
      const given = checkedProvider(request.spec);
      await reach(given);
      await store.update((tx) => {
        const old = findProvider(tx, given.name);
        if (old.meta?.version !== request.version)
          throw new ClusterError(
            'STALE_VERSION',
            `provider ${given.name} was changed in the meantime: try again`,
          );
        if (old.spec?.issuer !== given.issuer || old.spec.type !== given.type)
          throw new ClusterError(
            'INVALID_ARGUMENT',
            'the type and the issuer cannot be changed: create another provider',
          );
        const clientSecret = request.spec?.clientSecret ?? old.spec.clientSecret ?? '';
        const dashboardClientId = request.spec?.dashboardClientId ?? old.spec.dashboardClientId;
        const dashboardClientSecret =
          request.spec?.dashboardClientSecret ?? old.spec.dashboardClientSecret ?? '';
        const dashboard = dashboardClientId ? { dashboardClientId, dashboardClientSecret } : {};
        const spec = { ...given, name: old.spec.name, clientSecret, ...dashboard };
        tx.update('provider', { ...old, spec });
      });
      return changed;
    },

    async listProviders(_request, { signal }) {
      await store.readBarrier(signal);
      return store.view((tx) =>
        ListProvidersResponse.create({
          providers: [...tx.list('provider')].map((one) => ({
            ...one,
            spec: one.spec && {
              ...one.spec,
              clientSecret: undefined,
              dashboardClientSecret: undefined,
            },
          })),
          loginAddress: formatLoginAddress({
            pin: pinOf(tx),
            clusterId: clusterOf(tx).id,
            managers: managerAddresses(tx, options.managerStatus()),
          }),
        }),
      );
    },

    async removeProvider({ name }) {
      await store.update((tx) => tx.remove('provider', findProvider(tx, name).id));
      return changed;
    },

    async createLoginRule(request, { caller }) {
      await store.update((tx) => {
        const old = findProvider(tx, request.provider);
        const rule = checkedRule(old.spec?.type ?? ProviderType.OIDC, request.rule);
        const grants = checkedGrants(
          request.rule?.grants ?? [],
          requireSubject(tx, caller, clock.now()).grants,
        );
        if (old.rules.some(({ name }) => name === rule.name))
          throw new ClusterError(
            'ALREADY_EXISTS',
            `rule ${rule.name} already exists: choose another name, or remove it first`,
          );
        const provider = { ...old, rules: [...old.rules, { ...rule, id: newId(random), grants }] };
        if (Provider.encode(provider).length > providerBytesMax)
          throw new ClusterError(
            'LIMIT_EXCEEDED',
            `the rules of a provider can take ${providerBytesMax >> 10} KiB: remove some first`,
          );
        tx.update('provider', provider);
      });
      return changed;
    },

    async removeLoginRule({ provider, name }) {
      await store.update((tx) => {
        const old = findProvider(tx, provider);
        const rules = old.rules.filter((rule) => rule.name !== name);
        if (rules.length === old.rules.length)
          throw new ClusterError(
            'NOT_FOUND',
            `rule ${quoted(name)} not found: see 'tsctl auth-rule ls'`,
          );
        tx.update('provider', { ...old, rules });
      });
      return changed;
    },
  };
}
