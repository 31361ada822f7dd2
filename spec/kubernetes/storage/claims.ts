/** PersistentVolumeClaims become cluster volumes, with the options of the PersistentVolume that they are bound to, if any. */
import { VolumeSpec } from '#proto';
import type { VolumeStorage } from '#proto';
import { withoutResets } from '../../volume-storage.ts';
import { stackLabel } from '../../stack-label.ts';
import type { Context, KubernetesObject, Made } from '../context.ts';
import { quantityOf } from '../quantity.ts';
import type { Field } from '../read/field.ts';
import { selectorOf } from '../selector.ts';
import { sharedClass, storageOf } from './classes.ts';
import { digestOf, handMadeNames, isMadeFrom, partLabels } from './part-names.ts';
import type { Labels } from './part-names.ts';

/** What a pod mounts for a claim. */
export interface Claim {
  /** The name of the volume; a template for the claims of a StatefulSet. */
  readonly source: string;
  /** Several pods may write to it at once. */
  readonly isShared: boolean;
  /** Its data is on one node. */
  readonly isOnOneNode: boolean;
  /** For the volumes that the pods of a StatefulSet create. */
  readonly storage?: VolumeStorage | undefined;
}

type Options = VolumeSpec['options'];

const accessModes = ['ReadWriteOnce', 'ReadWriteOncePod', 'ReadOnlyMany', 'ReadWriteMany'] as const;
/** Further claims of a StatefulSet are created with their first task, so that they do not fill the stack. */
const declaredMax = 20;
/** The name that a provisioner has given to a volume, as in the output of `kubectl get`. */
const provisionedName = /^pvc-[0-9a-f-]{36}$/;

function nfsOptions(nfs: Field, more: readonly string[]): Options {
  const readOnly = nfs.get('readOnly').boolean() === true ? ['ro'] : [];
  return {
    device: `:${nfs.get('path').required()}`,
    o: [`addr=${nfs.get('server').required()}`, ...readOnly, ...more].join(),
    type: 'nfs',
  };
}

/** The path of a `hostPath`. */
export function hostPathOf(hostPath: Field): string {
  const type = hostPath.get('type');
  if (type.text()?.endsWith('OrCreate') === true)
    type.note('the path is not created: create it on the nodes');
  return hostPath.get('path').required();
}

function optionsOf({ root }: KubernetesObject): Options {
  const spec = root.get('spec');
  const [nfs, hostPath] = [spec.get('nfs'), spec.get('hostPath')];
  if (nfs.isSet) return nfsOptions(nfs, spec.get('mountOptions').texts());
  if (hostPath.isSet) return { device: hostPathOf(hostPath), o: 'bind', type: 'none' };
  throw spec.problem(
    'only nfs and hostPath are supported: remove the PersistentVolume to get an empty cluster volume',
  );
}

export class Claims {
  readonly #context: Context;
  readonly #claims = new Map<string, Claim>();
  readonly #unbound: Set<KubernetesObject>;
  readonly made: Made<VolumeSpec>[] = [];

  constructor(context: Context) {
    this.#context = context;
    this.#unbound = new Set(context.all('PersistentVolume'));
    for (const object of context.all('PersistentVolumeClaim'))
      context.attempt(object, () => this.#declare(object, object.name, object.labels, object.root));
  }

  /** The claims `TEMPLATE-SET-0`, `TEMPLATE-SET-1` and so on, of which the manifests may already contain some. */
  addTemplate(set: KubernetesObject, template: Field, replicas: number): Claim {
    const start = `${template.get('metadata', 'name').required()}-${set.name}-`;
    const labels = template.get('metadata', 'labels').pairs();
    const claims = Array.from(
      { length: Math.min(Math.max(1, replicas), declaredMax) },
      (_, index) => this.#declare(set, `${start}${index}`, labels, template),
    );
    template.get('spec').as('claim').get('accessModes').ignore();
    return {
      source: `${this.#context.stack}_${start}{{.Task.Index}}`,
      isShared: false,
      isOnOneNode: claims.every(({ isOnOneNode }) => isOnOneNode),
      storage: withoutResets(storageOf(template)),
    };
  }

  /** For an `nfs` volume of a pod. */
  addNfs(object: KubernetesObject, nfs: Field): Claim {
    const { stack } = this.#context;
    const options = nfsOptions(nfs, []);
    const name = `${stack}_nfs-${digestOf(JSON.stringify(options))}`;
    const labels = { [stackLabel]: stack };
    if (!this.made.some(({ made }) => made.name === name))
      this.made.push({
        object,
        made: VolumeSpec.create({ name, labels, driver: 'local', options }),
      });
    return { source: name, isShared: true, isOnOneNode: false };
  }

  /** The claim that `field` names, from the manifests or else from the cluster. Never a new, empty volume. */
  find(field: Field): Claim {
    const context = this.#context;
    const name = field.required();
    const claim = this.#claims.get(name);
    if (claim !== undefined) return claim;
    const names = handMadeNames(context, name);
    const named = (source = name): Claim => ({ source, isShared: false, isOnOneNode: true });
    // Its own mistake is reported.
    if (context.find('PersistentVolumeClaim', name) !== undefined) return named();
    const title = `PersistentVolumeClaim/${name}`;
    const volumes = context.existing?.volumes;
    if (volumes === undefined) {
      field.note(`${title} is not in the manifests: it is looked up when the stack is deployed`);
      return named(names[0]);
    }
    const source =
      volumes.find(({ labels }) => isMadeFrom(context, name, labels))?.name ??
      [`${context.stack}_${name}`, ...names].find((one) => volumes.some((to) => to.name === one));
    if (source !== undefined) return named(source);
    throw field.problem(
      `${title} is neither in the manifests nor in namespace ${context.namespace}: apply it first,` +
        ` or create it with 'tsctl volume create ${names[0]}'`,
    );
  }

  /** To be called last. */
  noteUnbound(): void {
    for (const { root } of this.#unbound)
      root.get('spec').note('no claim in the manifests is bound to it, so it has no effect');
  }

  #declare(object: KubernetesObject, name: string, given: Labels, root: Field): Claim {
    const spec = root.get('spec');
    const context = this.#context;
    const known = this.#claims.get(name);
    if (known !== undefined) return known;
    const source = `${context.stack}_${name}`;
    const other = context.existing?.volumes.find(
      (one) => one.name !== source && isMadeFrom(context, name, one.labels),
    );
    if (other !== undefined)
      throw spec.problem(
        `namespace ${context.namespace} already has the claim ${name}, as volume ${other.name} of another stack:` +
          ' deploy as that stack to keep the data, or remove the volume',
      );
    const modes = spec.as('claim').get('accessModes');
    const isShared = modes
      .items()
      .map((mode) => mode.choice(accessModes))
      .includes('ReadWriteMany');
    const bound = this.#bind(name, spec);
    const options = bound && context.attempt(bound, () => optionsOf(bound));
    const storage = storageOf(root);
    const isOnOneNode = bound === undefined && storage?.access !== 'many';
    if (isShared && isOnOneNode)
      modes.note(
        `the pods that share a cluster volume all run on the node that has its data, unless its class is ${sharedClass}`,
      );
    if (storage !== undefined && bound !== undefined)
      throw spec
        .get('storageClassName')
        .problem(`the storage of ${bound.title} cannot have a size: use another class`);
    const labels = partLabels(context, name, given);
    const made = VolumeSpec.create({
      name: source,
      labels,
      driver: 'local',
      options: options ?? {},
      storage,
    });
    const claim = { source, isShared, isOnOneNode };
    this.made.push({ object, made });
    this.#claims.set(name, claim);
    return claim;
  }

  /** The PersistentVolume that the claim names or that names it, or else the smallest one that fits. */
  #bind(name: string, spec: Field): KubernetesObject | undefined {
    const wanted = spec.get('volumeName').text() ?? '';
    const selector = spec.get('selector');
    const volumes = [...this.#unbound];
    const claimOf = ({ root }: KubernetesObject): string =>
      root.get('spec', 'claimRef', 'name').text() ?? '';
    const bound =
      wanted === ''
        ? (volumes.find((one) => claimOf(one) === name) ??
          smallestFor(
            spec,
            volumes.filter((one) => claimOf(one) === ''),
          ))
        : volumes.find((one) => one.name === wanted);
    if (bound !== undefined) {
      this.#unbound.delete(bound);
      return bound;
    }
    // The claim expects data, which a new volume would lack.
    const advice = 'add it to the manifests, or remove this field to get an empty volume';
    if (wanted !== '' && !provisionedName.test(wanted))
      throw spec
        .get('volumeName')
        .problem(`there is no free PersistentVolume/${wanted}: ${advice}`);
    if (!selector.isEmpty) throw selector.problem(`no PersistentVolume matches: ${advice}`);
    return undefined;
  }
}

function smallestFor(
  claim: Field,
  volumes: readonly KubernetesObject[],
): KubernetesObject | undefined {
  // Without candidates, the class and the size stay unread, and get their notes.
  if (volumes.length === 0) return undefined;
  const classOf = (spec: Field): string => spec.get('storageClassName').text() ?? '';
  const sizeOf = ({ root }: KubernetesObject): number =>
    quantityOf(root.get('spec', 'capacity', 'storage')) ?? 0;
  const size = quantityOf(claim.get('resources', 'requests', 'storage')) ?? 0;
  const matches = selectorOf(claim.get('selector'));
  const modes = claim.get('accessModes').texts();
  const fits = (volume: KubernetesObject): boolean => {
    const spec = volume.root.get('spec');
    const offered = spec.get('accessModes').texts();
    return (
      classOf(spec) === classOf(claim) &&
      sizeOf(volume) >= size &&
      matches(volume.labels) &&
      modes.every((mode) => offered.includes(mode))
    );
  };
  return volumes.filter(fits).sort((a, b) => sizeOf(a) - sizeOf(b))[0];
}
