import { ClusterError } from '#lib';
import { Executor } from './executor.ts';
import type { Definition, TemplateLimits, Usage } from './executor.ts';
import { builtins } from './functions.ts';
import type { TemplateNode } from './nodes.ts';
import { Parser } from './parser.ts';
import { templateError } from './source.ts';
import type { TemplateFunctions } from './values.ts';

export interface TemplateSetOptions {
  /** In addition to Go's, which they may override. */
  readonly functions: TemplateFunctions;
  /** Whether a missing field of an object is an error. */
  readonly isStrict?: boolean;
  /** Printed for null and missing values. Default: `<no value>`. */
  readonly noValue?: string;
  readonly limits?: Partial<TemplateLimits>;
}

const defaultLimits: TemplateLimits = { stepsMax: 100_000, lengthMax: 1_048_576 };

const isBlank = (nodes: readonly TemplateNode[]): boolean =>
  nodes.every((node) => node.kind === 'text' && node.text.trim() === '');

/** Templates that can call each other by name, such as the files of a chart. */
export class TemplateSet {
  readonly #options: TemplateSetOptions;
  readonly #functions: TemplateFunctions;
  readonly #limits: TemplateLimits;
  #definitions = new Map<string, Definition>();
  #usage: Usage = { steps: 0, calls: 0 };

  constructor(options: TemplateSetOptions) {
    this.#options = options;
    this.#limits = { ...defaultLimits, ...options.limits };
    this.#functions = { ...builtins, ...options.functions };
  }

  /** Adds a template and those that it defines; later ones replace earlier ones. INVALID_ARGUMENT if it has errors. */
  add(name: string, text: string): void {
    const source = { name, text };
    const templateLengthMax = Math.max(defaultLimits.lengthMax, this.#limits.lengthMax);
    if (text.length > templateLengthMax)
      throw templateError(source, 0, `longer than ${templateLengthMax} characters`);
    const parser = new Parser(source, (one) => Object.hasOwn(this.#functions, one));
    const nodes = parser.parse();
    // As in Go, an empty definition does not replace another one.
    for (const [defined, body] of parser.definitions)
      if (!isBlank(body) || !this.#definitions.has(defined))
        this.#definitions.set(defined, { source, nodes: body });
    this.#definitions.set(name, { source, nodes });
  }

  /** Renders a template for a value. Throws INVALID_ARGUMENT or LIMIT_EXCEEDED. */
  render(name: string, data: unknown): string {
    this.#usage = { steps: 0, calls: 0 };
    return this.include(name, data);
  }

  /** For functions called during a render, which share its limits. */
  include(name: string, data: unknown): string {
    const definition = this.#definitions.get(name);
    if (definition === undefined)
      throw new ClusterError('INVALID_ARGUMENT', `template "${name}" not defined`);
    if (this.#usage.calls > includesMax)
      throw new ClusterError('INVALID_ARGUMENT', `templates nested deeper than ${includesMax}`);
    const { isStrict = false, noValue = '<no value>' } = this.#options;
    const executor = new Executor({
      functions: this.#functions,
      definitions: this.#definitions,
      limits: this.#limits,
      isStrict,
      noValue,
      usage: this.#usage,
    });
    return executor.run(name, definition, data);
  }

  /** Like `include`, but for template text, whose definitions are local to it. */
  evaluate(text: string, data: unknown): string {
    const definitions = this.#definitions;
    // Charts call this often, and copying all definitions is the larger part of it.
    if (/define|block/.test(text)) this.#definitions = new Map(definitions);
    try {
      this.add(evaluatedName, text);
      return this.include(evaluatedName, data);
    } finally {
      this.#definitions = definitions;
    }
  }
}

const evaluatedName = 'gotpl';

/** Maximum depth of `include`. */
const includesMax = 100;
