/** Helm's and sprig's JSON, YAML and base64 functions. */
import { messageOf } from '#lib';
import { isList, isMap, TemplateObject } from '../../template/values.ts';
import type { TemplateFunctions } from '../../template/values.ts';
import { bytesOf, put, text } from './arguments.ts';
import type { Dict } from './arguments.ts';
import { deepCopy } from './dicts.ts';
import { parseYaml, writeYaml } from './yaml.ts';

/** Maps are sorted by key, as in Go. Bytes become strings. */
function sorted(value: unknown): unknown {
  if (value instanceof Uint8Array) return new TextDecoder().decode(value);
  if (value instanceof TemplateObject && value.text !== undefined) return value.text;
  if (isList(value)) return Array.from(value, sorted);
  if (!isMap(value)) return value ?? null;
  const result: Dict = {};
  if (value instanceof Map) return sorted(Object.fromEntries(value));
  for (const key of Object.keys(value).sort()) put(result, key, sorted((value as Dict)[key]));
  return result;
}

/** Copying throws if the value is too large. */
export const plain = (value: unknown): unknown => sorted(deepCopy(value));

/** Part of JavaScript, but missing from TypeScript's type definitions. */
const { rawJSON } = JSON as unknown as { readonly rawJSON: (text: string) => unknown };

const toJson = (value: unknown, indent?: number): string =>
  JSON.stringify(
    plain(value),
    (_, one: unknown) => (typeof one === 'bigint' ? rawJSON(String(one)) : one),
    indent,
  );

export const escapeHtml = (json: string): string =>
  json.replace(/[<>&\u2028\u2029]/g, (one) => {
    return `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`;
  });

export const toYaml = (value: unknown): string => writeYaml(plain(value), false);

/** The first document. */
function readYaml(value: unknown): unknown {
  const [document] = parseYaml(text(value));
  const [error] = document?.errors ?? [];
  if (error !== undefined) throw error;
  return document?.toJS() as unknown;
}

const readJson = (value: unknown): unknown => JSON.parse(text(value)) as unknown;

/** As in Helm, an error is returned as a value under the key `Error`. */
export const asDict =
  (read: (value: unknown) => unknown) =>
  (value: unknown): unknown => {
    const written = text(value);
    try {
      const result = read(written) ?? {};
      return isMap(result) ? result : { Error: 'the input is not a map' };
    } catch (error) {
      return { Error: messageOf(error) };
    }
  };

export const asList =
  (read: (value: unknown) => unknown) =>
  (value: unknown): unknown => {
    const written = text(value);
    try {
      const result = read(written) ?? [];
      return isList(result) ? result : ['the input is not a list'];
    } catch (error) {
      return [messageOf(error)];
    }
  };

const letters = 'ABCDEFGHIJKLMNOPQRSTUVWXYZ234567';

function toBase32(bytes: Uint8Array): string {
  const bits = Array.from(bytes, (byte) => byte.toString(2).padStart(8, '0')).join('');
  const digits = bits.match(/.{1,5}/g) ?? [];
  const coded = digits.map((five) => letters[Number.parseInt(five.padEnd(5, '0'), 2)]).join('');
  return coded.padEnd(Math.ceil(coded.length / 8) * 8, '=');
}

function fromBase32(coded: string): string {
  const digits = Array.from(coded.replaceAll('=', ''), (one) => letters.indexOf(one));
  if (digits.includes(-1)) return 'illegal base32 data';
  const bits = digits.map((digit) => digit.toString(2).padStart(5, '0')).join('');
  const bytes = bits.match(/.{8}/g) ?? [];
  return new TextDecoder().decode(Uint8Array.from(bytes, (eight) => Number.parseInt(eight, 2)));
}

function fromBase64(coded: string): string {
  try {
    return new TextDecoder().decode(Uint8Array.fromBase64(coded));
  } catch (error) {
    return messageOf(error);
  }
}

export const encodingFunctions: TemplateFunctions = {
  toJson: (value) => escapeHtml(toJson(value)),
  mustToJson: (value) => escapeHtml(toJson(value)),
  toRawJson: (value) => toJson(value),
  mustToRawJson: (value) => toJson(value),
  toPrettyJson: (value) => escapeHtml(toJson(value, 2)),
  mustToPrettyJson: (value) => escapeHtml(toJson(value, 2)),
  fromJson: asDict(readJson),
  mustFromJson: readJson,
  fromJsonArray: asList(readJson),
  toYaml,
  mustToYaml: toYaml,
  toYamlPretty: (value) => writeYaml(plain(value), true),
  fromYaml: asDict(readYaml),
  fromYamlArray: asList(readYaml),
  b64enc: (value) => bytesOf(value).toBase64(),
  b64dec: (value) => fromBase64(text(value)),
  b32enc: (value) => toBase32(bytesOf(value)),
  b32dec: (value) => fromBase32(text(value)),
};
