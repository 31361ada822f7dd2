/** What a deployment and a removal must leave alone. */
import type { SecretSpec, StackSecret, StackSpec } from '#proto';
import { policies, policyLabel } from '../namespace.ts';
import type { ConvertedManifests, PartName } from './index.ts';

/** `hasGenerated`: its secrets may hold passwords that exist nowhere else. */
export function withPolicies(
  spec: StackSpec,
  { kept, namespace }: ConvertedManifests,
  hasGenerated: boolean,
): StackSpec {
  const marked = <T extends Pick<SecretSpec, 'name' | 'labels'>>(
    type: PartName['type'],
    part: T,
  ): T => {
    const isKept = kept.some((one) => one.type === type && one.name === part.name);
    if (!isKept && !(hasGenerated && type === 'secret')) return part;
    const policy = isKept ? policies.keep : policies.withVolumes;
    return { ...part, labels: { ...part.labels, [policyLabel]: policy } };
  };
  return {
    ...spec,
    namespace,
    services: spec.services.map((one) => marked('service', one)),
    volumes: spec.volumes.map((one) => marked('volume', one)),
    secrets: spec.secrets.map((one) => ({ ...one, spec: one.spec && marked('secret', one.spec) })),
    configs: spec.configs.map((one) => ({ ...one, spec: one.spec && marked('config', one.spec) })),
  };
}

/** The chosen secrets and configs keep the data that they have in the cluster. */
export function keepingData(
  spec: StackSpec,
  isChosen: (type: 'secret' | 'config', file: SecretSpec) => boolean,
): StackSpec {
  const filesOf = (type: 'secret' | 'config'): readonly StackSecret[] =>
    spec[`${type}s`].map((one) =>
      // A template stands for an empty value, and would expand other data.
      one.spec?.templateDriver === '' && isChosen(type, one.spec)
        ? { ...one, data: new Uint8Array(0), isKept: true }
        : one,
    );
  return { ...spec, secrets: filesOf('secret'), configs: filesOf('config') };
}
