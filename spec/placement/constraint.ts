/** Parses placement constraints (`KEY==VALUE`, `KEY!=VALUE`), preferences, and the keys and numbers in other rules. */
import { ClusterError } from '#lib';
import ipaddr from 'ipaddr.js';

/** A parsed constraint. */
export interface Constraint {
  readonly key: ConstraintKey;
  readonly isEqual: boolean;
  /** Lower case: values are compared case-insensitively. */
  readonly value: string;
  /** As written by the user. */
  readonly text: string;
}

/** `label` keeps its case: label names are case-sensitive, label values are not. */
export type ConstraintKey =
  | { readonly kind: 'id' | 'hostname' | 'ip' | 'role' | 'os' | 'architecture' }
  | { readonly kind: 'node-label' | 'engine-label'; readonly label: string };

const plainKeys: Readonly<Record<string, ConstraintKey>> = {
  'node.id': { kind: 'id' },
  'node.hostname': { kind: 'hostname' },
  'node.ip': { kind: 'ip' },
  'node.role': { kind: 'role' },
  'node.platform.os': { kind: 'os' },
  'node.platform.arch': { kind: 'architecture' },
};
const labelKeys = [
  { prefix: 'node.labels.', kind: 'node-label' },
  { prefix: 'engine.labels.', kind: 'engine-label' },
] as const;
const knownKeys = `${Object.keys(plainKeys).join(', ')}, node.labels.NAME, engine.labels.NAME`;
const labelName = /^[A-Za-z0-9](?:[A-Za-z0-9._/-]*[A-Za-z0-9])?$/;

/** Maximum length of a constraint, characters. */
const constraintLengthMax = 512;

/** Parses the key of a constraint or a spread preference; undefined if unknown. */
export function parseKey(text: string): ConstraintKey | undefined {
  const lower = text.toLowerCase();
  if (Object.hasOwn(plainKeys, lower)) return plainKeys[lower];
  for (const { prefix, kind } of labelKeys) {
    if (!lower.startsWith(prefix)) continue;
    const label = text.slice(prefix.length);
    if (labelName.test(label)) return { kind, label };
  }
  return undefined;
}

function invalid(text: string, problem: string): ClusterError {
  return new ClusterError(
    'INVALID_SPEC',
    `constraint "${text}": ${problem}: use KEY==VALUE or KEY!=VALUE, e.g. node.labels.zone==a`,
    { details: { constraint: text, field: 'spec.task.placement.constraints' } },
  );
}

/** Throws INVALID_SPEC. */
export function parseConstraint(text: string): Constraint {
  if (text.length > constraintLengthMax)
    throw invalid(`${text.slice(0, 40)}...`, `longer than ${constraintLengthMax} characters`);
  const at = text.search(/[!=]=/);
  if (at < 0) throw invalid(text, 'has neither == nor !=');
  const keyText = text.slice(0, at).trim();
  const valueText = text.slice(at + 2).trim();
  if (keyText === '') throw invalid(text, 'has no key');
  const key = parseKey(keyText);
  if (key === undefined) throw invalid(text, `unknown key "${keyText}" (known: ${knownKeys})`);
  if (valueText === '') throw invalid(text, 'has no value');
  if (/[=!]=/.test(valueText)) throw invalid(text, 'has more than one operator');
  const value = valueText.toLowerCase();
  if (key.kind === 'ip' && parseRange(value) === undefined)
    throw invalid(text, `"${valueText}" is neither an IP address nor a CIDR`);
  if (key.kind === 'role' && value !== 'manager' && value !== 'worker')
    throw invalid(text, 'the role must be manager or worker');
  const operator = text.slice(at, at + 2);
  return { key, isEqual: operator === '==', value: normalised(key, value), text };
}

/** Throws INVALID_SPEC for the first invalid constraint. */
export function parseConstraints(texts: readonly string[]): readonly Constraint[] {
  return texts.map(parseConstraint);
}

function normalised(key: ConstraintKey, value: string): string {
  return key.kind === 'architecture' ? architectureName(value) : value;
}

/** The CPU architecture as OCI images name it. */
export function architectureName(text: string): string {
  const lower = text.toLowerCase();
  if (lower === 'x86_64') return 'amd64';
  return lower === 'aarch64' ? 'arm64' : lower;
}

type Range = readonly [ipaddr.IPv4 | ipaddr.IPv6, number];

export function parseRange(text: string): Range | undefined {
  if (ipaddr.isValidCIDR(text)) return ipaddr.parseCIDR(text);
  if (!ipaddr.isValid(text)) return undefined;
  const address = ipaddr.process(text);
  return [address, address.kind() === 'ipv4' ? 32 : 128];
}

export function spreadKey(text: string): ConstraintKey | undefined {
  const at = text.indexOf('=');
  if (at < 0 || text.slice(0, at).trim().toLowerCase() !== 'spread') return undefined;
  return parseKey(text.slice(at + 1).trim());
}

/** Throws INVALID_SPEC. */
export function parsePreference(text: string): ConstraintKey {
  const key = spreadKey(text);
  if (key !== undefined) return key;
  throw new ClusterError(
    'INVALID_SPEC',
    `placement preference "${text}" is invalid: use spread=node.labels.NAME`,
    { details: { preference: text, field: 'spec.task.placement.preferences' } },
  );
}

/** The only node field that a term may use; Kubernetes' name for the node name. */
export const nameField = 'metadata.name';

/** Whether it is a constraint key, or the bare name of a node label. */
export function isNodeKey(text: string): boolean {
  return parseKey(text) !== undefined || parseKey(`node.labels.${text}`) !== undefined;
}

/** A 64-bit integer; leading zeros and a plus are allowed, unlike in a toleration. */
export function labelNumber(text: string): bigint | undefined {
  if (!/^[+-]?\d{1,40}$/.test(text)) return undefined;
  const value = BigInt(text.replace(/^\+/, ''));
  return BigInt.asIntN(64, value) === value ? value : undefined;
}

/** A 64-bit integer without a plus or leading zeros. */
export function isTaintNumber(text: string): boolean {
  return /^(?:0|-?[1-9]\d{0,18})$/.test(text) && BigInt.asIntN(64, BigInt(text)) === BigInt(text);
}
