/** Checks values against the schemas of a chart and its dependencies. */
import type { ErrorObject, ValidateFunction } from 'ajv';
import { ClusterError, messageOf } from '#lib';
import { linearExpression } from './chart-functions-io.ts';
import type { ChartFormat } from './chart-functions-io.ts';
import { nearest } from '../suggest.ts';
import { keptValue } from './kept-values.ts';
import type { ResolvedChart } from './resolve-values.ts';
import { isValues } from './values.ts';
import type { Values } from './values.ts';

/** Problems listed in one error. */
const problemsMax = 10;

/** Throws one INVALID_ARGUMENT error that lists the problems. */
export async function checkValues(root: ResolvedChart): Promise<void> {
  const problems: string[] = [];
  const check = async ({ chart, values, charts }: ResolvedChart, path: string): Promise<void> => {
    if (chart.schema !== undefined) {
      const validate = await compile(
        chart.schema,
        root.format,
        `${chart.metadata.name}/values.schema.json`,
      );
      const own = withoutOthers(values, chart.schema, charts);
      if (!validate(own))
        for (const error of validate.errors ?? [])
          if (!isSummary(error) && error.data !== keptValue) problems.push(describe(error, path));
    }
    for (const one of charts) await check(one, `${path}${one.name}.`);
  };
  await check(root, '');
  if (problems.length === 0) return;
  const shown = [...new Set(problems)].slice(0, problemsMax);
  const more = problems.length > shown.length ? '; ...' : '';
  throw new ClusterError(
    'INVALID_ARGUMENT',
    `invalid values for chart ${root.chart.metadata.name}: ${shown.join('; ')}${more}`,
  );
}

/** Drops `global` and the dependencies' values, which schema authors do not expect unless the schema lists them. */
function withoutOthers(values: Values, schema: unknown, charts: readonly ResolvedChart[]): Values {
  const properties = isValues(schema) && isValues(schema['properties']) ? schema['properties'] : {};
  const others = new Set(['global', ...charts.map(({ name }) => name)]);
  return Object.fromEntries(
    Object.entries(values).filter(([key]) => !others.has(key) || Object.hasOwn(properties, key)),
  );
}

/** Helm downloads schemas that a `$ref` names by URL. A chart must not decide where we connect, so they allow anything. */
const withoutRemote = (schema: Values): Values =>
  JSON.parse(JSON.stringify(schema), (key, value: unknown) =>
    key === '$ref' && typeof value === 'string' && /^https?:/.test(value) ? undefined : value,
  ) as Values;

async function compile(
  schema: unknown,
  format: ChartFormat,
  name: string,
): Promise<ValidateFunction> {
  const invalid = (error: unknown): ClusterError =>
    new ClusterError('INVALID_ARGUMENT', `${name}: ${messageOf(error)}`, { cause: error });
  if (!isValues(schema)) throw invalid(new TypeError('the schema must be an object'));
  const { $schema: draft = '', ...rest } = schema;
  const isNew = /20(?:19-09|20-12)/.test(String(draft));
  // Imported lazily: loading it takes longer than most commands run. The bundled module has only a default export.
  const Validator = isNew
    ? (await import('ajv/dist/2020.js')).default.Ajv2020
    : (await import('ajv')).default.Ajv;
  try {
    return new Validator({
      allErrors: true,
      verbose: true,
      strict: false,
      logger: false,
      validateFormats: false,
      code: { regExp: linearExpression, optimize: false },
      // Published schemas follow many drafts.
      ...(format === 'kubernetes' && { meta: false, validateSchema: false }),
    })
      .removeKeyword('id')
      .compile(format === 'kubernetes' ? withoutRemote(rest) : rest);
  } catch (error) {
    throw invalid(error);
  }
}

/** True for errors that only repeat what other errors say. */
const isSummary = ({ keyword }: ErrorObject): boolean =>
  keyword === 'if' || keyword === 'propertyNames';

/** Unescapes a JSON pointer segment. */
const plainKey = (key: string): string => key.replaceAll('~1', '/').replaceAll('~0', '~');

function describe(error: ErrorObject, path: string): string {
  const { keyword, instancePath, propertyName, message = 'is invalid' } = error;
  const place = `${path}${instancePath.slice(1).split('/').map(plainKey).join('.')}`.replace(
    /\.$/,
    '',
  );
  const inside = place === '' ? '' : `${place}.`;
  const at = place === '' ? 'the values' : place;
  const given = error.params as Readonly<Record<string, unknown>>;
  if (keyword === 'required') return `${inside}${String(given['missingProperty'])} is missing`;
  if (keyword === 'additionalProperties') {
    const wrong = String(given['additionalProperty']);
    const near = nearest(wrong, Object.keys((error.parentSchema?.['properties'] ?? {}) as Values));
    const hint = near === undefined ? '' : `: did you mean ${near}?`;
    return `${inside}${wrong} is not a value of this chart${hint}`;
  }
  if (keyword === 'enum') return `${at} must be one of ${JSON.stringify(given['allowedValues'])}`;
  if (propertyName !== undefined) return `the name ${inside}${propertyName} ${message}`;
  return `${at} ${message}`;
}
