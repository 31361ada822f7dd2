/**
 * The page's codecs. The generated ones would take most of its size budget, so scripts/build-web.ts replaces them with
 * tables of fields, which this file interprets.
 */
import protobuf from 'protobufjs/minimal.js';
import type { FieldInfo, MessageCodec } from '#proto';

type Codec = MessageCodec<Fields>;
type Fields = Record<string | symbol, unknown>;
type Scalar = 'string' | 'bytes' | 'bool' | 'double' | 'float' | 'int32' | 'uint32' | 'uint64';

/** The type is a scalar, the names of an enum, or a message. The last is `[]`, `{}`, `?` or the name of a oneof. */
export type FieldRow = readonly [
  name: string,
  number: number,
  type: string | Readonly<Record<number, string>> | (() => Codec),
  form?: string,
];

const wireTypes: Readonly<Record<string, number>> = { double: 1, float: 5, string: 2, bytes: 2 };
const zeros: Fields = { string: '', bytes: new Uint8Array(0), bool: false };

function fieldOf([name, number, type, form = '']: FieldRow): FieldInfo {
  return {
    name,
    number,
    shape: form === '[]' ? 'list' : form === '{}' ? 'map' : 'one',
    ...(/^\w/.test(form) ? { oneof: form } : {}),
    ...(typeof type === 'string' ? { type } : { type: 'object' }),
    ...(typeof type === 'object' ? { names: type } : {}),
    ...(typeof type === 'function' ? { message: type as () => MessageCodec<never> } : {}),
  };
}

const scalarOf = ({ type }: FieldInfo): Scalar => (type === 'object' ? 'int32' : type) as Scalar;
const wireTypeOf = (field: FieldInfo): number => (field.message ? 2 : (wireTypes[field.type] ?? 0));
const zeroOf = (field: FieldInfo): unknown => field.message?.().create() ?? zeros[field.type] ?? 0;

function writeItem(field: FieldInfo, value: unknown, writer: protobuf.Writer): void {
  if (field.message === undefined) writer[scalarOf(field)](value as never);
  else (field.message() as Codec).write(value as Fields, writer.fork()).ldelim();
}

function writeField(field: FieldInfo, value: unknown, writer: protobuf.Writer): void {
  const tag = (number: number, wireType = wireTypeOf(field)): protobuf.Writer =>
    writer.uint32((number << 3) | wireType);
  if (field.shape === 'one') return writeItem(field, value, tag(field.number));
  if (field.shape === 'map') {
    for (const [key, item] of Object.entries(value as Fields)) {
      tag(field.number, 2).fork().uint32(10).string(key);
      writeItem(field, item, tag(2));
      writer.ldelim();
    }
    return;
  }
  const items = value as readonly unknown[];
  const isPacked = wireTypeOf(field) !== 2 && items.length > 0;
  if (isPacked) tag(field.number, 2).fork();
  for (const item of items) writeItem(field, item, isPacked ? writer : tag(field.number));
  if (isPacked) writer.ldelim();
}

const readItem = (field: FieldInfo, reader: protobuf.Reader): unknown =>
  field.message?.().read(reader, reader.uint32() + reader.pos) ?? reader[scalarOf(field)]();

function readField(field: FieldInfo, tag: number, reader: protobuf.Reader, into: Fields): void {
  const { name, shape, oneof } = field;
  if (oneof !== undefined) into[oneof] = { kind: name, [name]: readItem(field, reader) };
  else if (shape === 'one') into[name] = readItem(field, reader);
  else if (shape === 'map') {
    let [key, value] = ['', zeroOf(field)];
    for (const end = reader.uint32() + reader.pos; reader.pos < end; )
      if (reader.uint32() >>> 3 === 1) key = reader.string();
      else value = readItem(field, reader);
    if (key !== '__proto__') (into[name] as Fields)[key] = value;
  } else if ((tag & 7) === wireTypeOf(field))
    (into[name] as unknown[]).push(readItem(field, reader));
  else
    for (const end = reader.uint32() + reader.pos; reader.pos < end; )
      (into[name] as unknown[]).push(readItem(field, reader));
}

/** Fields of newer managers, encoded: a spec that is read, edited and sent back keeps them. */
const unknown = Symbol('unknownFields');

export function message(name: string, rows: readonly FieldRow[]): Codec {
  const fields = rows.map(fieldOf);
  const byNumber = new Map(fields.map((field) => [field.number, field]));
  const defaults: Fields = {};
  for (const [key, , type, form] of rows)
    if (form === undefined && typeof type !== 'function')
      defaults[key] = typeof type === 'string' ? (zeros[type] ?? 0) : 0;
  const collections = fields.filter(({ shape }) => shape !== 'one');
  const codec: Codec = {
    typeName: `tessera.v1.${name}`,
    fields,
    create(init) {
      const made = { ...defaults, ...init };
      for (const one of collections) made[one.name] ??= one.shape === 'list' ? [] : {};
      return made;
    },
    write(value, writer) {
      for (const field of fields) {
        const holder = (field.oneof === undefined ? value : value[field.oneof]) as
          | Fields
          | undefined;
        const own = holder?.[field.name];
        const isDefault =
          field.name in defaults &&
          (own === defaults[field.name] || (own instanceof Uint8Array && own.length === 0));
        if (own !== undefined && !isDefault) writeField(field, own, writer);
      }
      for (const bytes of (value[unknown] ?? []) as Uint8Array[]) writer.raw(bytes);
      return writer;
    },
    encode: (value) => codec.write(value, protobuf.Writer.create()).finish(),
    read(reader, end) {
      const value = codec.create();
      while (reader.pos < end) {
        const start = reader.pos;
        const tag = reader.uint32();
        const field = byNumber.get(tag >>> 3);
        if (field !== undefined) readField(field, tag, reader, value);
        else {
          reader.skipType(tag & 7);
          ((value[unknown] ??= []) as Uint8Array[]).push(reader.buf.slice(start, reader.pos));
        }
      }
      return value;
    },
    decode: (bytes) => codec.read(protobuf.Reader.create(bytes), bytes.length),
  };
  return codec;
}
