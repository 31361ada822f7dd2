/**
 * A container's variables, and `$(NAME)` in them and in its command. What is known now is expanded now, so that only
 * references to secrets and to facts about the task are left to the node.
 */
import { FileReference } from '#proto';
import type { ContainerSpec } from '#proto';
import { limits } from '../../limits.ts';
import type { Field } from '../read/field.ts';
import type { DataKind, Entry } from '../storage/data.ts';
import { factOf } from './downward.ts';
import type { Fact } from './downward.ts';
import { isLink } from './network.ts';
import { asTemplate, indexTemplate } from './scope.ts';
import type { PodScope } from './scope.ts';

/** `late`: `text` has references that the node expands. For a secret or config, `text` is its name. */
interface Value {
  readonly kind: Fact['kind'] | 'late' | DataKind;
  readonly text: string;
}

/** A reference has the name of its variable, and its text as written. */
interface Piece {
  readonly text: string;
  readonly name?: string | undefined;
}

function piecesOf(text: string): readonly Piece[] {
  // Searching for references after the last parenthesis would take quadratic time.
  const end = text.lastIndexOf(')') + 1;
  const pieces = text
    .slice(0, end)
    .split(/(\$\$|\$\([^)]*\))/)
    .map((part, at): Piece => {
      if (at % 2 === 0) return { text: part };
      return part === '$$' ? { text: '$' } : { text: part, name: part.slice(2, -1) };
    });
  return [...pieces, { text: text.slice(end).split('$$').join('$') }];
}

/** A text that the node's expansion turns back into this one, whatever follows it. */
const unexpandable = (text: string): string => text.replace(/\$(?=[$(]|$)/g, () => '$$');

const valueOf = ({ kind, source, text }: Entry): Value =>
  text === undefined ? { kind, text: source } : { kind: 'text', text };

const dataKinds = [
  ['secret', 'secretRef', 'secretKeyRef'],
  ['config', 'configMapRef', 'configMapKeyRef'],
] as const;

type Process = Pick<ContainerSpec, 'env' | 'command' | 'args' | 'expandsVariables'> &
  Readonly<Record<`${DataKind}s`, readonly FileReference[]>>;

export class Environment {
  readonly #scope: PodScope;
  readonly #container: Field;
  /** In the order of their last definitions. */
  readonly #values = new Map<string, Value>();
  /** The variables to which references are left for the node. */
  readonly #awaited = new Set<string>();
  /** Whether it refers to a variable that the node sets for a Service. */
  #hasLinks = false;

  constructor(scope: PodScope, container: Field) {
    this.#scope = scope;
    this.#container = container;
    for (const source of container.get('envFrom').items()) this.#defineAll(source);
    for (const variable of container.get('env').items()) {
      const name = variable.get('name');
      if (name.required().includes('=')) throw name.problem("must not contain '='");
      const value = this.#read(variable);
      if (value !== undefined) this.#define(name, name.required(), value);
    }
    const index = 'JOB_COMPLETION_INDEX';
    if (scope.isIndexed && scope.object.kind !== 'StatefulSet' && !this.#values.has(index))
      this.#values.set(index, { kind: 'template', text: indexTemplate });
  }

  /** The variables, the command and its arguments. */
  process(): Process {
    const [command = [], args = []] = ['command', 'args'].map((key) => {
      const field = this.#container.get(key);
      return field.texts().map((word) => this.#expand(field, word));
    });
    const expandsVariables = this.#awaited.size > 0 || this.#hasLinks;
    const written = ({ kind, text }: Value): string =>
      kind === 'text' && expandsVariables ? unexpandable(text) : text;
    const values = [...this.#values];
    const references = (wanted: DataKind): readonly FileReference[] =>
      values.flatMap(([env, { kind, text }]) =>
        kind === wanted ? [FileReference.create({ source: text, env })] : [],
      );
    const env = values.flatMap(([name, value]) => {
      if (value.kind === 'secret' || value.kind === 'config') return [];
      const text = value.kind === 'template' ? value.text : asTemplate(written(value));
      return [`${asTemplate(name)}=${text}`];
    });
    return {
      env,
      command: command.map(written),
      args: args.map(written),
      expandsVariables,
      secrets: references('secret'),
      configs: references('config'),
    };
  }

  /** The command of a probe, in which Kubernetes inserts only the `value` of a variable, as it is written. */
  probeCommand(field: Field): readonly string[] {
    const variables = this.#container.get('env').items();
    const written = new Map(
      variables.map((one) => [one.get('name').text(), one.get('value').text() ?? '']),
    );
    return field.texts().map((word) =>
      joined(
        field,
        piecesOf(word).map(({ name, text }) => written.get(name) ?? text),
      ),
    );
  }

  /** A `subPathExpr` as a template. */
  pathTemplate(field: Field): string {
    const parts = piecesOf(field.text() ?? '').map(({ name, text }) => {
      const value = name === undefined ? { kind: 'text', text } : this.#values.get(name);
      if (value?.kind === 'template') return value.text;
      if (value?.kind === 'text') return asTemplate(value.text);
      throw field.problem(`${text} must be a variable with a plain value or a fieldRef`);
    });
    return joined(field, parts);
  }

  #defineAll(source: Field): void {
    const prefix = source.get('prefix').text() ?? '';
    for (const [kind, key] of dataKinds) {
      const reference = source.get(key);
      for (const entry of reference.isSet ? this.#scope.data.find(kind, reference).all() : [])
        if (entry.isBinary !== true) this.#define(source, prefix + entry.key, valueOf(entry));
    }
  }

  #read(variable: Field): Value | undefined {
    const [field, source] = [variable.get('value'), variable.get('valueFrom')];
    const text = field.text() ?? '';
    if (source.isEmpty) return this.#expand(field, text);
    if (text !== '') throw source.problem('cannot be used with a value: remove one of them');
    for (const [kind, , key] of dataKinds) {
      const reference = source.get(key);
      if (!reference.isSet) continue;
      const entry = this.#scope.data.find(kind, reference).get(reference.get('key'));
      return entry && valueOf(entry);
    }
    const isFact = source.get('fieldRef').isSet || source.get('resourceFieldRef').isSet;
    if (isFact) return factOf(this.#scope, source, this.#container);
    throw source.problem('use secretKeyRef, configMapKeyRef, fieldRef or resourceFieldRef');
  }

  #define(field: Field, name: string, value: Value): void {
    const earlier = this.#values.get(name);
    if (earlier?.kind === value.kind && earlier.text === value.text) return;
    if (this.#awaited.has(name))
      throw field.problem(`${name} is defined again after $(${name}) was used: rename one of them`);
    this.#values.delete(name);
    this.#values.set(name, value);
  }

  #expand(field: Field, given: string): Value {
    const values = piecesOf(given).map(({ name, text }): Value => {
      if (name === undefined) return { kind: 'text', text };
      const value = this.#values.get(name);
      if (value === undefined && isLink(this.#scope, field, name)) {
        this.#hasLinks = true;
        return { kind: 'late', text };
      }
      if (value === undefined || value.kind === 'text') return value ?? { kind: 'text', text };
      this.#awaited.add(name);
      return { kind: 'late', text };
    });
    const isLate = values.some(({ kind }) => kind === 'late');
    const parts = values.map(({ kind, text }) =>
      isLate && kind === 'text' ? unexpandable(text) : text,
    );
    return { kind: isLate ? 'late' : 'text', text: joined(field, parts) };
  }
}

/** Variables that repeat each other grow exponentially. */
function joined(field: Field, parts: readonly string[]): string {
  if (parts.reduce((sum, { length }) => sum + length, 0) <= limits.envBytesMax)
    return parts.join('');
  throw field.problem(`is longer than ${limits.envBytesMax} bytes: shorten it`);
}
