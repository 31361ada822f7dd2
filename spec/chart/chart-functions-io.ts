/** The functions available in chart templates: Helm's and sprig's. */
import { ClusterError, messageOf } from '#lib';
import { TemplateSet } from '../template/template-set.ts';
import type { TemplateSetOptions } from '../template/template-set.ts';
import type { TemplateFunction, TemplateFunctions } from '../template/values.ts';
import { printed, text } from './functions/arguments.ts';
import { dateFunctions } from './functions/dates-io.ts';
import { dictFunctions } from './functions/dicts.ts';
import { durationFunctions } from './functions/durations.ts';
import { encodingFunctions } from './functions/encoding.ts';
import { kubernetesFunctions } from './functions/kubernetes.ts';
import { listFunctions } from './functions/lists.ts';
import { logicFunctions } from './functions/logic.ts';
import { numberFunctions } from './functions/numbers.ts';
import { regexFunctions } from './functions/regex-io.ts';
import { stringFunctions } from './functions/strings.ts';
import { unavailableFunctions } from './functions/unavailable.ts';
import { urlFunctions } from './functions/urls.ts';
import { versionFunctions } from './functions/versions.ts';
import { plainName } from '../service/settings/setting.ts';
import type { NameOf } from '../service/settings/setting.ts';

/** Rejects calls with missing or extra arguments, as Go does, instead of ignoring them. */
const variadic = new Set([
  ...['default', 'coalesce', 'all', 'any', 'index', 'quote', 'squote', 'cat', 'list', 'tuple'],
  ...['dict', 'pluck', 'dig', 'keys', 'pick', 'omit', 'merge', 'mustMerge', 'mergeOverwrite'],
  ...['mustMergeOverwrite', 'without', 'mustWithout', 'concat', 'slice', 'mustSlice', 'seq'],
  ...['add', 'sub', 'mul', 'max', 'biggest', 'min', 'addf', 'subf', 'mulf', 'divf', 'maxf'],
  ...['minf', 'round'],
]);

/** `wanted`: the number of parameters. */
const withArity =
  (wanted: number, call: TemplateFunction): TemplateFunction =>
  (...args) => {
    if (args.length === wanted) return call(...args);
    throw new TypeError(`wrong number of args: want ${wanted} got ${args.length}`);
  };

const withArities = (functions: TemplateFunctions): TemplateFunctions =>
  Object.fromEntries(
    Object.entries(functions).map(([name, call]) => [
      name,
      variadic.has(name) ? call : withArity(call.length, call),
    ]),
  );

export { put } from './functions/arguments.ts';
export { toYaml } from './functions/encoding.ts';
export { globExpression, linearExpression } from './functions/expressions.ts';
export { toHelmYaml } from './functions/kubernetes.ts';
export { readPlainValues } from './functions/plain-values.ts';
export { matchesVersion } from './functions/versions.ts';
export { parseYaml } from './functions/yaml.ts';

const functions: TemplateFunctions = withArities({
  ...dateFunctions,
  ...dictFunctions,
  ...durationFunctions,
  ...encodingFunctions,
  ...listFunctions,
  ...logicFunctions,
  ...numberFunctions,
  ...regexFunctions,
  ...stringFunctions,
  ...urlFunctions,
  ...versionFunctions,
});

/** What the front end contributes to rendering. */
export interface ChartEnvironment {
  /** Those that need the platform's cryptography: for Node.js, functions/digests-io.ts. */
  readonly functions?: TemplateFunctions;
  /** The same for Kubernetes charts only: functions/certificates-io.ts and passwords-io.ts. */
  readonly slowFunctions?: TemplateFunctions;
  readonly nameOf?: NameOf;
}

/** What a chart's templates render. */
export type ChartFormat = 'compose' | 'kubernetes';

/**
 * Answers `lookup` with an object as Kubernetes' API has it, such as a Secret with `data` in base64, or with
 * `{ items: [...] }` if `name` is empty. Undefined: there is none. If it throws, rendering fails.
 */
export type Lookup = (
  query: Readonly<Record<'apiVersion' | 'kind' | 'namespace' | 'name', string>>,
) => Readonly<Record<string, unknown>> | undefined;

export interface ChartTemplateOptions
  extends Omit<TemplateSetOptions, 'functions'>,
    ChartEnvironment {
  /** Gets the messages of `required` and `fail`, which then do not abort rendering. */
  readonly onRefusal?: (message: string) => void;
  /** Default: `compose`. */
  readonly format?: ChartFormat;
  readonly lookup?: Lookup | undefined;
}

/** One call can take a second, which the limit on steps does not see. */
const slowCallsMax = 200;

function withCallLimit(slow: TemplateFunctions): TemplateFunctions {
  let calls = 0;
  const limited =
    (call: TemplateFunction): TemplateFunction =>
    (...args) => {
      if (++calls <= slowCallsMax) return call(...args);
      throw new ClusterError(
        'LIMIT_EXCEEDED',
        `a chart can make at most ${slowCallsMax} keys, certificates and password hashes`,
      );
    };
  return Object.fromEntries(Object.entries(slow).map(([name, call]) => [name, limited(call)]));
}

/** Helm removes this only from the result of a whole template or of `tpl`, so conditions and checksums see it. */
export const withoutNoValue = (rendered: string): string => rendered.replaceAll('<no value>', '');

/** Templates with these functions, `include` and `tpl`. */
export function chartTemplates(options: ChartTemplateOptions = {}): TemplateSet {
  const { onRefusal, nameOf = plainName } = options;
  const isKubernetes = options.format === 'kubernetes';
  const lenient =
    (name: 'required' | 'fail'): TemplateFunction =>
    (...args) => {
      try {
        return functions[name]?.(...args);
      } catch (error) {
        if (onRefusal === undefined) throw error;
        onRefusal(messageOf(error));
        return '';
      }
    };
  const lookup: TemplateFunction = (...args) => {
    const [apiVersion = '', kind = '', namespace = '', name = ''] = args.map((one) => text(one));
    return structuredClone(options.lookup?.({ apiVersion, kind, namespace, name }) ?? {});
  };
  const templates: TemplateSet = new TemplateSet({
    ...(!isKubernetes && { noValue: '' }),
    ...options,
    functions: {
      ...unavailableFunctions(nameOf),
      ...functions,
      ...withArities(options.functions ?? {}),
      ...(isKubernetes && {
        ...withArities(kubernetesFunctions),
        ...withCallLimit(withArities(options.slowFunctions ?? {})),
        lookup: withArity(4, lookup),
      }),
      include: withArity(2, (name, data) => templates.include(text(name), data)),
      required: withArity(2, lenient('required')),
      fail: withArity(1, lenient('fail')),
      tpl: withArity(2, (source, data) => {
        const rendered = templates.evaluate(printed(source), data);
        return isKubernetes ? withoutNoValue(rendered) : rendered;
      }),
    },
  });
  return templates;
}
