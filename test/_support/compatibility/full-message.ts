/** Messages with all fields set, so that their output contains all possible names. */
import type { FieldInfo, MessageCodec } from '#proto';
import { anyText } from './names.ts';

/** Strings that must differ to be printed: nodes are listed only if their certificate is from an old root. */
const otherTexts: Readonly<Record<string, string>> = { certificateRoot: 'y' };

/** Recursive messages are cut off here. */
const depthMax = 12;

function valueOf(field: FieldInfo, turn: number, depth: number): unknown {
  if (field.names !== undefined) {
    const numbers = Object.keys(field.names);
    return Number(numbers[turn % numbers.length]);
  }
  if (field.message !== undefined)
    return fullMessage(field.message() as MessageCodec<unknown>, turn, depth + 1);
  if (field.type === 'string') return otherTexts[field.name] ?? anyText;
  if (field.type === 'bytes') return new Uint8Array([1]);
  return field.type === 'bool' ? true : 1;
}

/** `turn`: 0, 1, ... chooses the values of enums, and which field of each `oneof` is set. */
export function fullMessage<T>(codec: MessageCodec<T>, turn: number, depth = 0): T {
  if (depth > depthMax) return codec.create();
  const out: Record<string, unknown> = {};
  const choices = new Map<string, FieldInfo[]>();
  for (const field of codec.fields) {
    const one = (): unknown => valueOf(field, turn, depth);
    if (field.oneof !== undefined)
      choices.set(field.oneof, [...(choices.get(field.oneof) ?? []), field]);
    else if (field.shape === 'one') out[field.name] = one();
    else out[field.name] = field.shape === 'list' ? [one()] : { [anyText]: one() };
  }
  for (const [oneof, fields] of choices) {
    const field = fields[turn % fields.length];
    if (field !== undefined)
      out[oneof] = { kind: field.name, [field.name]: valueOf(field, turn, depth) };
  }
  return codec.create(out as Partial<T>);
}
