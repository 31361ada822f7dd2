/** Reads a chart's YAML files. */
import { ClusterError, messageOf } from '#lib';
import { parseYaml } from '#lib/chart-functions-io';
import { isValues, overlay } from './values.ts';
import type { Values } from './values.ts';

/**
 * Returns the map in a file, or an empty map for an empty file. Later documents take precedence. INVALID_ARGUMENT with
 * the error's location.
 */
export function readChartYaml(file: string, text: string): Values {
  const invalid = (why: string, cause?: unknown): ClusterError =>
    new ClusterError('INVALID_ARGUMENT', `${file}: ${why}`, { cause });
  let values: Values = {};
  for (const document of parseYaml(text)) {
    const [error] = document.errors;
    if (error !== undefined) {
      const { line = 1, col = 1 } = error.linePos?.[0] ?? {};
      const [first = ''] = error.message.split('\n');
      const why = first.replace(/ at line \d+, column \d+:$/, '');
      throw new ClusterError('INVALID_ARGUMENT', `${file}:${line}:${col}: not valid YAML: ${why}`);
    }
    let value: unknown;
    try {
      value = document.toJS({ maxAliasCount: 1_000 }) as unknown;
    } catch (cause) {
      throw invalid(`not valid YAML: ${messageOf(cause)}`, cause);
    }
    if (value === null || value === undefined) continue;
    if (!isValues(value)) throw invalid('expected a map such as KEY: VALUE');
    values = overlay(values, value);
  }
  return values;
}
