/** Interpolates variables in all values of a tree; attribute names are left alone. */
import { UsageError } from '#lib';
import type { ComposeNode, Place } from '../node.ts';
import { changeAll, parsedAt } from '../problem.ts';
import { substitute } from '../syntax/variables.ts';
import { attributeOf } from './attribute-rules.ts';
import type { Environment, Warn } from './environment.ts';
import { textNode } from './nodes.ts';

/** Limits the text that a small file can produce from a long variable. */
const lengthMax = 16 << 20;

export function interpolated<T extends ComposeNode>(root: T, env: Environment, warn: Warn): T {
  return new Interpolation(env, warn).node(root, '');
}

class Interpolation {
  readonly #env: Environment;
  readonly #warn: Warn;
  readonly #unset = new Set<string>();
  #lengthLeft = lengthMax;

  constructor(env: Environment, warn: Warn) {
    this.#env = env;
    this.#warn = warn;
  }

  node<T extends ComposeNode>(node: T, attribute: string): T;
  node(node: ComposeNode, attribute: string): ComposeNode {
    if (node.kind === 'map') {
      const entries = changeAll(node.entries, ([name, value]) => {
        return [name, this.node(value, attributeOf(attribute, name))] as const;
      });
      return { ...node, entries: new Map(entries) };
    }
    if (node.kind === 'list')
      return {
        ...node,
        items: changeAll(node.items, (item, at) => this.node(item, `${attribute}[${at}]`)),
      };
    if (typeof node.value !== 'string' || !node.text.includes('$')) return node;
    const unset: string[] = [];
    const text = parsedAt(node.at, attribute, () => this.#substituted(node.text, node.at, unset));
    return textNode(text, unset.length === 0 ? node.at : { ...node.at, unset });
  }

  #substituted(text: string, at: Place, unset: string[]): string {
    return substitute(text, {
      value: (name) => {
        const value = this.#env.get(name);
        this.#lengthLeft -= value?.length ?? 0;
        if (this.#lengthLeft >= 0) return value;
        throw new UsageError(`variable ${name} is too long to be substituted this many times`);
      },
      onUnset: (name) => {
        if (!unset.includes(name)) unset.push(name);
        if (this.#unset.has(name)) return;
        this.#unset.add(name);
        this.#warn(`variable ${name} is not set: defaulting to an empty string`, {
          ...at,
          unset: [name],
        });
      },
    });
  }
}
