/** The `securityContext` of a container, which overrides that of its pod. */
import { SecurityOptions } from '#proto';
import type { ContainerSpec } from '#proto';
import type { Field } from '../read/field.ts';
import type { PodScope } from './scope.ts';

function isSeccompUnconfined(profile: Field): boolean {
  return profile.get('type').choice(['RuntimeDefault', 'Unconfined']) === 'Unconfined';
}

/** `annotation`: the form before Kubernetes 1.30. */
function apparmorOf(profile: Field, annotation = ''): string {
  const type = profile.get('type').choice(['RuntimeDefault', 'Unconfined', 'Localhost']);
  if (type === 'Localhost') return profile.get('localhostProfile').required();
  if (type !== undefined) return type === 'Unconfined' ? 'unconfined' : '';
  return annotation === 'runtime/default' ? '' : annotation.replace(/^localhost\//, '');
}

export function securityOf(
  { pod, annotations }: PodScope,
  container: Field,
): Partial<ContainerSpec> {
  const [own, shared] = [container.get('securityContext'), pod.get('securityContext')];
  const either = (key: string): Field => {
    if (own.get(key).isEmpty) return shared.get(key);
    shared.get(key).ignore();
    return own.get(key);
  };
  const [user = '', group] = ['runAsUser', 'runAsGroup'].map((key) => either(key).integer());
  const isNonRoot = either('runAsNonRoot').boolean() === true;
  if (isNonRoot && user === 0)
    throw either('runAsUser').problem('is 0, which runAsNonRoot forbids: change one of them');
  const annotation = `container.apparmor.security.beta.kubernetes.io/${container.get('name').required()}`;
  const security = SecurityOptions.create({
    isNonRoot,
    noNewPrivileges: own.get('allowPrivilegeEscalation').boolean() === false,
    isSeccompUnconfined: isSeccompUnconfined(either('seccompProfile')),
    apparmorProfile: apparmorOf(either('appArmorProfile'), annotations[annotation]),
    areSystemPathsUnconfined: own.get('procMount').choice(['Default', 'Unmasked']) === 'Unmasked',
  });
  const capabilities = (key: string): readonly string[] =>
    own
      .get('capabilities', key)
      .texts()
      .map((name) => name.toUpperCase());
  const sysctls = shared.get('sysctls').items();
  return {
    user: group === undefined ? String(user) : `${user}:${group}`,
    groups: shared
      .get('supplementalGroups')
      .items()
      .map((one) => String(one.integer())),
    isReadOnly: own.get('readOnlyRootFilesystem').boolean() === true,
    isPrivileged: own.get('privileged').boolean() === true,
    capabilityAdd: capabilities('add'),
    capabilityDrop: capabilities('drop'),
    sysctls: Object.fromEntries(
      sysctls.map((one) => [one.get('name').required(), one.get('value').required()]),
    ),
    security: Object.values(security).some(Boolean) ? security : undefined,
  };
}
