/**
 * Functions that differ in Kubernetes charts, where each gives exactly what Helm gives. Compose charts keep their own
 * versions, since a changed text would restart the services of existing releases.
 */
import { quote } from '../../template/printf.ts';
import { entriesOf, isMap, isNil } from '../../template/values.ts';
import type { TemplateFunctions } from '../../template/values.ts';
import { printed, text, textOfBytes } from './arguments.ts';
import { asDict, asList, escapeHtml, plain } from './encoding.ts';
import { writeGoYaml } from './go-yaml.ts';
import { readPlainValues } from './plain-values.ts';
import { writeToml } from './toml.ts';
import { parseYaml } from './yaml.ts';

export const toHelmYaml = (value: unknown): string =>
  writeGoYaml(plain(value), { width: 80, listIndent: 0 });

/** The first document. Of repeated keys, the last one counts. */
function readYaml(value: unknown): unknown {
  const [document] = parseYaml(text(value));
  const error = document?.errors.find(({ code }) => code !== 'DUPLICATE_KEY');
  if (error !== undefined) throw error;
  return document?.toJS() as unknown;
}

/** `JSON.stringify` would put keys that are numbers first. `pad` is empty for compact JSON. */
function json(value: unknown, pad: string): string {
  if (typeof value === 'bigint') return String(value);
  if (!Array.isArray(value) && !isMap(value)) return JSON.stringify(value);
  const inner = pad === '' ? '' : `${pad}  `;
  const parts = Array.isArray(value)
    ? value.map((item) => json(item, inner))
    : entriesOf(value).map(
        ([key, item]) => `${JSON.stringify(key)}:${pad === '' ? '' : ' '}${json(item, inner)}`,
      );
  const body = parts.length === 0 ? '' : `${inner}${parts.join(`,${inner}`)}${pad}`;
  return Array.isArray(value) ? `[${body}]` : `{${body}}`;
}

function fromBase64(value: unknown): string {
  const coded = text(value).replace(/[\r\n]/g, '');
  const valid = /^[A-Za-z\d+/]*/.exec(coded)?.[0].length ?? 0;
  if (coded.length % 4 === 0 && /^={0,2}$/.test(coded.slice(valid)))
    return textOfBytes(Uint8Array.fromBase64(coded));
  return `illegal base64 data at input byte ${valid < coded.length ? valid : valid - (valid % 4)}`;
}

const withMust: TemplateFunctions = {
  toYaml: toHelmYaml,
  toJson: (value) => escapeHtml(json(plain(value), '')),
  toRawJson: (value) => json(plain(value), ''),
  toPrettyJson: (value) => escapeHtml(json(plain(value), '\n')),
  toToml: (value) => writeToml(plain(value)),
};

export const kubernetesFunctions: TemplateFunctions = {
  ...withMust,
  ...Object.fromEntries(
    Object.entries(withMust).map(([name, call]) => [`mustT${name.slice(1)}`, call]),
  ),
  toYamlPretty: (value) => writeGoYaml(plain(value), { width: Infinity, listIndent: 2 }),
  fromYaml: asDict((value) => readPlainValues(text(value)) ?? readYaml(value)),
  fromYamlArray: asList(readYaml),
  b64dec: fromBase64,
  quote: (...args) =>
    args
      .filter((one) => !isNil(one))
      .map((one) => quote(printed(one)))
      .join(' '),
  // Helm asks no name server either, unless it is told to.
  getHostByName: (_name) => '',
};
