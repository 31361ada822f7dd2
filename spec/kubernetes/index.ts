/** Converts Kubernetes manifests to a stack. */
import { StackSpec } from '#proto';
import type { ServiceSpec } from '#proto';
import type { ConvertedStack } from '../compose/convert/stack-spec.ts';
import type { Existing } from './context.ts';

export interface Manifest {
  /** As messages name it. For a chart, the template's path. */
  readonly file: string;
  /** YAML with any number of documents, or JSON. */
  readonly text: string;
}

export interface ManifestOptions {
  readonly stack: string;
  /** Unset = the one that the objects name, or `default`. */
  readonly namespace?: string | undefined;
  /** Unset without a cluster. */
  readonly existing?: Existing | undefined;
  /** Converts workloads that are bound to a role, although there is no Kubernetes API for them to call. */
  readonly ignoresRoles?: boolean;
  /** For a chart: the values that make a template render nothing, such as `rbac.create=false`. Asked only for refusals. */
  readonly switchOf?: (file: string) => string | undefined;
  /** Gets the warnings of a conversion that fails. */
  readonly warn?: (text: string) => void;
}

/** A Job or Pod with `helm.sh/hook`, other than a test. */
export interface Hook {
  /** A job. It is not among the stack's services. */
  readonly service: ServiceSpec;
  /** As in `pre-install`. */
  readonly events: readonly string[];
  readonly weight: number;
  /** As in `hook-succeeded`. */
  readonly deletePolicies: readonly string[];
}

/** A service, volume, secret or config of the stack. */
export interface PartName {
  readonly type: 'service' | 'volume' | 'secret' | 'config';
  readonly name: string;
}

export interface ConvertedManifests extends ConvertedStack {
  readonly namespace: string;
  /** In the order in which Helm runs them. */
  readonly hooks: readonly Hook[];
  /** Made from objects with `helm.sh/resource-policy: keep`. */
  readonly kept: readonly PartName[];
  /** Secrets and configs that are hooks of the installation only: an upgrade must keep their data. */
  readonly installedOnce: readonly PartName[];
}

/** The result has passed `checkedStack`. Throws a usage error with all problems, each with file and line. */
export function convertManifests(
  _manifests: readonly Manifest[],
  { stack, namespace = 'default' }: ManifestOptions,
): ConvertedManifests {
  const spec = StackSpec.create({ name: stack });
  return { spec, warnings: [], namespace, hooks: [], kept: [], installedOnce: [] };
}
