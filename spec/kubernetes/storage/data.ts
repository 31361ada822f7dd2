/** ConfigMaps and Secrets: each key becomes a config or secret of the stack. */
import { SecretSpec } from '#proto';
import type { ContainerFile, StackSecret } from '#proto';
import { configWith } from '../../compose/convert/config.ts';
import { limits } from '../../limits.ts';
import { keyLabel, nameLabel, policyLabel, typeLabel } from '../../namespace.ts';
import { isInStack, stackLabel } from '../../stack-label.ts';
import type { Context, KubernetesObject, Made } from '../context.ts';
import type { Field } from '../read/field.ts';
import { handMadeNames, isMadeFrom, partLabels, shortened } from './part-names.ts';

export type DataKind = ContainerFile['kind'];

/** One key of a ConfigMap or Secret. */
export interface Entry {
  readonly kind: DataKind;
  readonly key: string;
  /** The name of its config or secret. */
  readonly source: string;
  /** Set if the value may be copied into a spec: text of a ConfigMap in the manifests, and empty values. */
  readonly text?: string | undefined;
  /** Variables cannot have a ConfigMap's `binaryData`. */
  readonly isBinary?: boolean;
}

/** What a reference of a pod finds. */
export interface Found {
  readonly all: () => readonly Entry[];
  /** Undefined only if the reference is optional. */
  readonly get: (key: Field) => Entry | undefined;
}

const kinds = { secret: 'Secret', config: 'ConfigMap' } as const;
const bytesMax = { secret: limits.secretBytesMax, config: limits.configBytesMax } as const;

interface Value {
  readonly field: Field;
  readonly data: Uint8Array;
  readonly text: string | undefined;
}

function decoded(field: Field): Uint8Array {
  const text = field.text() ?? '';
  try {
    return Uint8Array.fromBase64(text);
  } catch {
    throw field.problem("is not base64: encode it, or put it into a Secret's stringData");
  }
}

/** Sorted by key. Text replaces encoded data with the same key. */
function valuesOf(kind: DataKind, root: Field): readonly (readonly [string, Value])[] {
  const [encoded, plain] = kind === 'secret' ? ['data', 'stringData'] : ['binaryData', 'data'];
  const values = new Map<string, Value>();
  for (const [key, field] of root.get(encoded).entries())
    values.set(key, { field, data: decoded(field), text: undefined });
  for (const [key, field] of root.get(plain).entries()) {
    const text = field.text() ?? '';
    values.set(key, { field, data: new TextEncoder().encode(text), text });
  }
  for (const [key, { field, data }] of values) {
    if (!/^(?!\.\.|\.$)[\w.-]{1,253}$/.test(key))
      throw field.problem('is not a valid key: use letters, digits, - _ and dots');
    if (data.length > bytesMax[kind])
      throw field.problem(`has ${data.length} bytes: use at most ${bytesMax[kind]}`);
  }
  return [...values].sort(([a], [b]) => (a < b ? -1 : 1));
}

/** `STACK_NAME.KEY`, if that is valid and can mean nothing else. Names in a cluster ignore case, and keys do not. */
function sourceOf(stack: string, name: string, key: string, isAmbiguous: boolean): string {
  const plain = `${stack}_${name}.${key}`;
  const isValid = plain.length <= limits.fileNameLengthMax && /^[\w.-]+[a-zA-Z0-9]$/.test(plain);
  return isValid && !isAmbiguous && !name.includes('.')
    ? plain
    : shortened(plain, limits.fileNameLengthMax, `${name}/${key}`);
}

export class DataObjects {
  readonly #context: Context;
  /** By title. An object with a mistake is missing. */
  readonly #entries = new Map<string, readonly Entry[]>();
  /** Secrets and configs have the same fields. */
  readonly made: Readonly<Record<DataKind, Made<StackSecret>[]>> = { secret: [], config: [] };

  constructor(context: Context) {
    this.#context = context;
    for (const kind of ['secret', 'config'] as const)
      for (const object of context.all(kinds[kind]))
        context.attempt(object, () => this.#entries.set(object.title, this.#convert(kind, object)));
  }

  #convert(kind: DataKind, object: KubernetesObject): readonly Entry[] {
    const { name, root } = object;
    const type = kind === 'secret' ? { [typeLabel]: root.get('type').text() || 'Opaque' } : {};
    if (Object.values(type).includes('kubernetes.io/service-account-token'))
      root.get('type').note('gets no token, because there is no Kubernetes API');
    const values = valuesOf(kind, root);
    const byLowerCase = Map.groupBy(values, ([key]) => key.toLowerCase());
    return values.map(([key, { data, text }]) => {
      const lower = key.toLowerCase();
      const isAmbiguous = key !== lower && byLowerCase.get(lower)?.length !== 1;
      const source = sourceOf(this.#context.stack, name, key, isAmbiguous);
      const labels = partLabels(this.#context, name, {
        ...object.labels,
        ...type,
        [keyLabel]: key,
      });
      const made = configWith(SecretSpec.create({ name: source, labels }), data);
      this.made[kind].push({ object, made });
      if (kind === 'config') return { kind, key, source, text, isBinary: text === undefined };
      return { kind, key, source, text: data.length === 0 ? '' : undefined };
    });
  }

  /** Adds a config whose content the node fills in, for a file that describes the pod. */
  addTemplate(object: KubernetesObject, key: string, template: string): Entry {
    const { stack } = this.#context;
    const identity = `${object.title}/${key}`;
    const source = shortened(`${stack}_${object.name}.${key}`, limits.fileNameLengthMax, identity);
    const labels = { [stackLabel]: stack };
    const spec = SecretSpec.create({ name: source, labels, templateDriver: 'golang' });
    this.made.config.push({ object, made: configWith(spec, new TextEncoder().encode(template)) });
    return { kind: 'config', key, source };
  }

  /** The object that `reference` names in its field `nameKey`, from the manifests or else from the cluster. */
  find(kind: DataKind, reference: Field, nameKey = 'name'): Found {
    const field = reference.get(nameKey);
    const name = field.required();
    const isOptional = reference.get('optional').boolean() === true;
    const title = `${kinds[kind]}/${name}`;
    const isGiven = this.#context.find(kinds[kind], name) !== undefined;
    const entries = isGiven ? this.#entries.get(title) : this.#inCluster(kind, name, isOptional);
    const [handMade] = handMadeNames(this.#context, name);
    if (entries === undefined) {
      if (!isGiven)
        field.note(
          `${title} is not in the manifests: its keys are looked up when the stack is deployed`,
        );
      const guess = (key: string): Entry | undefined =>
        isOptional ? undefined : { kind, key, source: `${handMade}.${key}` };
      return { all: () => [], get: (key) => guess(key.required()) };
    }
    if (entries.length === 0 && !isGiven && !isOptional)
      throw field.problem(
        `${title} is neither in the manifests nor in namespace ${this.#context.namespace}: apply it first,` +
          ` or create each key with 'tsctl ${kind} create ${handMade}.KEY FILE'`,
      );
    const get = (key: Field): Entry | undefined => {
      const wanted = key.required();
      const entry = entries.find((one) => one.key === wanted);
      if (entry !== undefined || isOptional) return entry;
      throw key.problem(`${title} has no key '${wanted}': add it, or make the reference optional`);
    };
    return { all: () => entries, get };
  }

  /** Undefined without a cluster. */
  #inCluster(kind: DataKind, name: string, isOptional: boolean): readonly Entry[] | undefined {
    const context = this.#context;
    const parts = context.existing?.[`${kind}s`].toSorted((a, b) => (a.name < b.name ? -1 : 1));
    if (parts === undefined) return undefined;
    const converted = parts.flatMap(({ name: source, labels }) => {
      const key = labels[keyLabel];
      // It was taken out of this stack's manifests, and would stay for as long as a service uses it.
      const isDropped = isInStack({ labels }, context.stack) && !(policyLabel in labels);
      const isMeant = isMadeFrom(context, name, labels) && !(isDropped && isOptional);
      return isMeant && key !== undefined ? [{ kind, key, source }] : [];
    });
    const handMade = handMadeNames(context, name).map((start) =>
      parts
        .filter((one) => one.name.startsWith(`${start}.`) && !(nameLabel in one.labels))
        .map((one) => ({ kind, key: one.name.slice(start.length + 1), source: one.name })),
    );
    return [converted, ...handMade].find((entries) => entries.length > 0) ?? [];
  }
}
