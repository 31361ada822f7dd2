/** What all steps of converting manifests share. */
import type { Protocol, Service, ServiceSpec, StackConfig, StackSecret, VolumeSpec } from '#proto';
import type { Field } from './read/field.ts';

export interface KubernetesObject {
  readonly kind: string;
  readonly name: string;
  /** As in `Deployment/web`. */
  readonly title: string;
  /** The whole object, whose support table is its kind. `apiVersion`, `kind`, `metadata` and `status` count as read. */
  readonly root: Field;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
}

interface Labelled {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
}

/** What the cluster has, and manifests may refer to without containing it. */
export interface Existing {
  readonly secrets: readonly Labelled[];
  readonly configs: readonly Labelled[];
  readonly volumes: readonly Labelled[];
  /** The stack's own, as they run now. A field that a manifest omits keeps its value. */
  readonly services?: readonly Service[];
  /** Those whose networks the user can see. */
  readonly namespaces?: readonly string[];
}

export interface Context {
  readonly stack: string;
  /** Undefined without a cluster. */
  readonly existing: Existing | undefined;
  /** All objects are in this one. */
  readonly namespace: string;
  /** The objects of these kinds, sorted by name. Hooks and tests are among them. */
  readonly all: (...kinds: readonly string[]) => readonly KubernetesObject[];
  readonly find: (kind: string, name: string) => KubernetesObject | undefined;
  /** Runs a step for an object. A usage error is kept for the end, so that the user sees all of them, and gives undefined. */
  readonly attempt: <T>(object: KubernetesObject, step: () => T) => T | undefined;
}

export interface ContainerPort {
  /** Empty if it has none. */
  readonly name: string;
  readonly port: number;
  readonly protocol: Protocol;
}

/** An object that runs pods. */
export interface Workload {
  readonly object: KubernetesObject;
  /**
   * Complete, except for what Services, Ingresses and NetworkPolicies add. It has no network, unless that is `host`: the
   * namespace's is added later.
   */
  readonly service: ServiceSpec;
  /** The pod's `spec`. `serviceAccountName` and `automountServiceAccountToken` are read from it later. */
  readonly pod: Field;
  /** The specs of its job, and of the autoscaler and the budget that apply to it, for errors. */
  readonly sources: { readonly job: Field; readonly autoscaler?: Field; readonly budget?: Field };
  /** What selectors match. */
  readonly podLabels: Readonly<Record<string, string>>;
  /** Of all containers. */
  readonly ports: readonly ContainerPort[];
  /** The Service under which its pods have names: a StatefulSet's `serviceName`, or a pod's `subdomain`. Empty for none. */
  readonly subdomain: string;
}

/** A part of the stack, and the object that it was made from. */
export interface Made<T> {
  readonly object: KubernetesObject;
  readonly made: T;
}

export interface ConvertedWorkloads {
  readonly workloads: readonly Workload[];
  readonly secrets: readonly Made<StackSecret>[];
  readonly configs: readonly Made<StackConfig>[];
  readonly volumes: readonly Made<VolumeSpec>[];
}
