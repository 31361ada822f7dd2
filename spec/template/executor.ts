import { hasCode, messageOf } from '#lib';
import type { ErrorCode } from '#lib';
import { deciders } from './functions.ts';
import type {
  BranchNode,
  CallNode,
  Pipeline,
  TemplateCommand,
  TemplateNode,
  Term,
} from './nodes.ts';
import { templateError } from './source.ts';
import type { Source } from './source.ts';
import {
  entriesOf,
  format,
  isList,
  isMap,
  isNil,
  isTrue,
  lookUp,
  TemplateObject,
  typeName,
} from './values.ts';
import type { TemplateFunction, TemplateFunctions } from './values.ts';

export interface TemplateLimits {
  /** Evaluated nodes, values and calls; long strings count as several. */
  readonly stepsMax: number;
  /** Length of the output and of each intermediate string. */
  readonly lengthMax: number;
}

/** A named template, and the source that defines it. */
export interface Definition {
  readonly source: Source;
  readonly nodes: readonly TemplateNode[];
}

/** How much of its limits a render has used, including templates rendered by its functions. */
export interface Usage {
  steps: number;
  calls: number;
}

export interface Program {
  readonly functions: TemplateFunctions;
  readonly definitions: ReadonlyMap<string, Definition>;
  readonly limits: TemplateLimits;
  /** Whether a missing field of an object is an error; otherwise it is `noValue`, as for a `Map`. */
  readonly isStrict: boolean;
  /** Printed for null and missing values. */
  readonly noValue: string;
  readonly usage: Usage;
}

/** Maximum depth of template calls. */
const callsMax = 100;

/** Number of characters that count as one step. */
const charactersPerStep = 64;

/** Maximum number of names listed in an error. */
const fieldsShownMax = 50;

interface Variable {
  readonly name: string;
  value: unknown;
}

/**
 * What a pipeline, a variable or a template's data holds instead of null. Its fields are absent too: without A,
 * `(.A).B.C` is not an error, but `.A.B` is.
 */
const absent = undefined;

type Flow = 'on' | 'break' | 'continue';

/** Executes a template for a value. */
export class Executor {
  readonly #program: Program;
  #source: Source = { name: '', text: '' };
  #name = '';
  #output = '';
  #variables: Variable[] = [];

  constructor(program: Program) {
    this.#program = program;
  }

  run(name: string, definition: Definition, data: unknown): string {
    this.#execute(name, definition, data);
    return this.#output;
  }

  #execute(name: string, { source, nodes }: Definition, data: unknown): void {
    const { usage } = this.#program;
    const outer = { variables: this.#variables, source: this.#source, name: this.#name };
    const dot = data ?? absent;
    this.#variables = [{ name: '$', value: dot }];
    this.#source = source;
    this.#name = name;
    usage.calls++;
    this.#list(nodes, dot);
    usage.calls--;
    this.#variables = outer.variables;
    this.#source = outer.source;
    this.#name = outer.name;
  }

  #error(at: { offset: number; written: string }, message: string, cause?: unknown): Error {
    const code: ErrorCode = hasCode(cause, 'LIMIT_EXCEEDED') ? cause.code : 'INVALID_ARGUMENT';
    const where = `executing "${this.#name}" at <${at.written}>`;
    return templateError(this.#source, at.offset, `${where}: ${message}`, { code, cause });
  }

  #spend(text = ''): void {
    const { limits, usage } = this.#program;
    usage.steps += 1 + Math.floor(text.length / charactersPerStep);
    const what =
      usage.steps > limits.stepsMax
        ? `${limits.stepsMax} steps`
        : Math.max(text.length, this.#output.length) > limits.lengthMax
          ? `${limits.lengthMax} characters`
          : undefined;
    if (what === undefined) return;
    throw templateError(this.#source, 0, `aborted: exceeds the limit of ${what}`, {
      code: 'LIMIT_EXCEEDED',
    });
  }

  #write(text: string): void {
    this.#output += text;
    this.#spend(text);
  }

  #list(nodes: readonly TemplateNode[], dot: unknown): Flow {
    for (const node of nodes) {
      const flow = this.#node(node, dot);
      if (flow !== 'on') return flow;
    }
    return 'on';
  }

  #node(node: TemplateNode, dot: unknown): Flow {
    this.#spend();
    switch (node.kind) {
      case 'text':
        this.#write(node.text);
        return 'on';
      case 'action': {
        const value = this.#pipeline(node.pipeline, dot);
        if (node.pipeline.variables.length === 0) this.#write(this.#printed(value, node.pipeline));
        return 'on';
      }
      case 'break':
      case 'continue':
        return node.kind;
      case 'template':
        this.#call(node, dot);
        return 'on';
      case 'range':
        return this.#scoped(() => this.#range(node, dot));
      default:
        return this.#scoped(() => {
          const value = this.#pipeline(node.pipeline, dot);
          return isTrue(value)
            ? this.#list(node.body, node.kind === 'with' ? value : dot)
            : this.#list(node.otherwise, dot);
        });
    }
  }

  #printed(value: unknown, at: Pipeline): string {
    try {
      return isNil(value) ? this.#program.noValue : format(value);
    } catch (error) {
      throw this.#error(at, messageOf(error), error);
    }
  }

  #scoped(run: () => Flow): Flow {
    const outer = this.#variables.length;
    const flow = run();
    this.#variables.length = outer;
    return flow;
  }

  #range(node: BranchNode, dot: unknown): Flow {
    const { pipeline, body, otherwise } = node;
    const value = this.#value(pipeline, dot);
    let isEmpty = true;
    for (const [key, found] of this.#itemsOf(value, pipeline)) {
      const item = found ?? null;
      isEmpty = false;
      this.#spend();
      const flow = this.#scoped(() => {
        const [first, second] = pipeline.variables;
        const given = second === undefined ? [item] : [key, item];
        for (const [at, name] of [first, second].entries())
          if (name !== undefined) this.#set(name, given[at], pipeline.isAssignment);
        return this.#list(body, item);
      });
      if (flow === 'break') break;
    }
    return isEmpty ? this.#list(otherwise, dot) : 'on';
  }

  *#itemsOf(value: unknown, at: Pipeline): Generator<readonly [key: unknown, item: unknown]> {
    if (isNil(value)) return;
    if (isList(value)) for (let i = 0; i < value.length; i++) yield [i, value[i]];
    else if (isMap(value)) yield* entriesOf(value);
    else if (typeof value === 'number' && Number.isInteger(value))
      for (let i = 0; i < value; i++) yield [i, i];
    else throw this.#error(at, `range can't iterate over ${format(value)}`);
  }

  #call(node: CallNode, dot: unknown): void {
    const definition = this.#program.definitions.get(node.name);
    if (definition === undefined) throw this.#error(node, `template "${node.name}" not defined`);
    if (this.#program.usage.calls > callsMax)
      throw this.#error(node, `template calls nested deeper than ${callsMax}`);
    const data = node.pipeline === undefined ? undefined : this.#pipeline(node.pipeline, dot);
    this.#execute(node.name, definition, data);
  }

  #set(name: string, value: unknown, isAssignment: boolean): void {
    const known = isAssignment ? this.#variables.findLast((one) => one.name === name) : undefined;
    if (known === undefined) this.#variables.push({ name, value });
    else known.value = value;
  }

  #pipeline(pipeline: Pipeline, dot: unknown): unknown {
    const value = this.#value(pipeline, dot) ?? absent;
    for (const name of pipeline.variables) this.#set(name, value, pipeline.isAssignment);
    return value;
  }

  #value(pipeline: Pipeline, dot: unknown): unknown {
    let piped: readonly unknown[] = [];
    for (const command of pipeline.commands) piped = [this.#command(command, dot, piped)];
    return piped[0];
  }

  #command(command: TemplateCommand, dot: unknown, piped: readonly unknown[]): unknown {
    const head = command.terms[0];
    const args = command.terms.slice(1);
    if (head === undefined) throw this.#error(command, 'a value is missing');
    if (head.kind === 'function') return this.#function(head.name, command, args, dot, piped);
    if (head.kind === 'nil') throw this.#error(head, 'nil is not a command');
    if (head.kind === 'fields') return this.#fields(head, dot, args, piped);
    if (args.length + piped.length > 0)
      throw this.#error(head, `can't give argument to non-function ${head.written}`);
    return this.#term(head, dot);
  }

  #term(term: Term, dot: unknown): unknown {
    this.#spend();
    switch (term.kind) {
      case 'dot':
        return dot;
      case 'nil':
        return undefined;
      case 'constant':
        return term.value;
      case 'variable':
        return this.#variables.findLast(({ name }) => name === term.name)?.value;
      case 'pipeline':
        return this.#pipeline(term.pipeline, dot);
      case 'function':
        return this.#function(term.name, term, [], dot, []);
      case 'fields':
        return this.#fields(term, dot, [], []);
    }
  }

  /** Fields of a value; the last one may be a method, which gets the arguments. */
  #fields(
    term: Extract<Term, { kind: 'fields' }>,
    dot: unknown,
    terms: readonly Term[],
    piped: readonly unknown[],
  ): unknown {
    let value = this.#term(term.of, dot);
    if (value === absent && !this.#program.isStrict) return absent;
    let left = term.names.length;
    for (const name of term.names) {
      left -= 1;
      const isLast = left === 0;
      const method = methodOf(value, name);
      if (method !== undefined) {
        const args = isLast ? [...terms.map((one) => this.#term(one, dot)), ...piped] : [];
        value = this.#invoke(name, method, args, term);
      } else if (isLast && terms.length + piped.length > 0)
        throw this.#error(term, `can't give argument to non-function ${term.written}`);
      else value = this.#field(value, name, term);
    }
    return value;
  }

  #field(value: unknown, name: string, at: Term): unknown {
    if (isNil(value)) throw this.#error(at, `nil pointer evaluating .${name}`);
    if (!isMap(value))
      throw this.#error(at, `can't evaluate field ${name} in type ${typeName(value)}`);
    const found = lookUp(value, name);
    // Objects such as times only have their known methods and fields.
    const methods = value instanceof TemplateObject && value.text !== undefined && value.methods;
    const isOpen = methods === false && (value instanceof Map || !this.#program.isStrict);
    if (found !== undefined || isOpen) return found?.value;
    const known =
      methods === false
        ? Object.getOwnPropertyNames(value)
        : [...Object.keys(methods), ...(value as TemplateObject).keys()];
    const shown = known.slice(0, fieldsShownMax).map((one) => `.${one}`);
    const more = known.length > shown.length ? ' and others' : '';
    const near = known.find((one) => one.toLowerCase() === name.toLowerCase());
    const hint = near === undefined ? '' : `did you mean .${near}? `;
    const advice = known.length === 0 ? 'there are none' : `${hint}use ${shown.join(', ')}${more}`;
    throw this.#error(at, `can't evaluate field ${name}: ${advice}`);
  }

  #function(
    name: string,
    at: TemplateCommand | Term,
    terms: readonly Term[],
    dot: unknown,
    piped: readonly unknown[],
  ): unknown {
    const { functions } = this.#program;
    const call = Object.hasOwn(functions, name) ? functions[name] : undefined;
    if (call === undefined) throw this.#error(at, `function "${name}" not defined`);
    const decides = Object.hasOwn(deciders, name) ? deciders[name] : undefined;
    const args: unknown[] = [];
    for (const term of terms) {
      const value = this.#term(term, dot);
      args.push(value);
      if (decides?.(value) === true) return call(...args);
    }
    return this.#invoke(name, call, args.concat(piped), at);
  }

  #invoke(
    name: string,
    call: TemplateFunction,
    args: readonly unknown[],
    at: TemplateCommand | Term,
  ): unknown {
    for (const arg of args) if (typeof arg === 'string') this.#spend(arg);
    let result: unknown;
    try {
      result = call(...args);
    } catch (error) {
      throw this.#error(at, `error calling ${name}: ${messageOf(error)}`, error);
    }
    this.#spend(typeof result === 'string' ? result : '');
    return result;
  }
}

function methodOf(value: unknown, name: string): TemplateFunction | undefined {
  // A list has methods if they were assigned to it, as for `.Capabilities.APIVersions.Has`.
  if (!(value instanceof TemplateObject) && !Array.isArray(value)) return undefined;
  const { methods } = value as { readonly methods?: TemplateFunctions };
  return methods !== undefined && Object.hasOwn(methods, name) ? methods[name] : undefined;
}
