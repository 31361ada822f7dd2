/**
 * How the catalogue declares the fields of specs. A table has a row for every field of its message, and the compiler finds
 * one that is missing, so that no field is shown to viewers or allowed to deployers by omission.
 */
import type * as proto from '#proto';
import type { Heading } from '../service/settings/setting.ts';
import type { Value } from './values.ts';

/** A setting that needs the host permission. */
export interface Need {
  /** `stacks`: it affects only other stacks, so a deployer of the whole cluster may use it too. */
  readonly kind: 'node' | 'stacks';
  /** The subject of "... needs the host permission". Never names an object that the spec does not name. */
  readonly what: string;
  /** How to do without the permission; default: remove the setting. */
  readonly remedy?: string | undefined;
}

export const onNode = (what: string, remedy?: string): Need => ({ kind: 'node', what, remedy });
export const onStacks = (what: string, remedy?: string): Need => ({ kind: 'stacks', what, remedy });

/** A setting whose effect depends on the state of the cluster, which the managers check. */
export type Reference =
  | { readonly kind: 'secret' | 'config'; readonly file: proto.FileReference }
  | { readonly kind: 'network'; readonly attachment: proto.NetworkAttachmentConfig }
  | { readonly kind: 'volume'; readonly mount: proto.Mount }
  | { readonly kind: 'socket'; readonly socket: proto.DockerSocket }
  | {
      readonly kind: 'image' | 'service' | 'stack' | 'nameserver' | 'dnsName';
      readonly name: string;
    }
  | { readonly kind: 'port'; readonly port: proto.PortConfig }
  | { readonly kind: 'placement'; readonly placement: proto.Placement }
  | { readonly kind: 'backup'; readonly backup: proto.VolumeBackupPolicy };

export type Found = Need | Reference | false;

/** Who may set and see a field with the value `V` in the message `T`. */
export interface Access<V, T> {
  /**
   * `deployer`: every value is harmless. `checked`: the rule of another field, or the managers' check of the whole object,
   * takes it into account. A rule says what a value gives access to.
   */
  readonly set: 'deployer' | 'checked' | ((value: V, message: T) => Found | readonly Found[]);
  /** A function returns what viewers and operators see in place of the value. */
  readonly see: 'viewer' | ((value: V) => V | undefined);
}

/** Every deployer may set it, and every viewer may see it. */
export const open = { set: 'deployer', see: 'viewer' } as const;
export const checked = { set: 'checked', see: 'viewer' } as const;
export const ruled = <V, T = unknown>(
  set: (value: V, message: T) => Found | readonly Found[],
): Access<V, T> => ({ set, see: 'viewer' });

/** Where there are several, the first is the usual one. */
type Name = string | readonly string[];

/** What front ends call a field. One without a name goes by that of the field which contains it. */
export interface Names {
  /** Without dashes, which makes it the name in service files and in `x-tessera` too. */
  readonly flag?: Name;
  /** Below `services.NAME`. */
  readonly compose?: Name;
  /** Below the `container`, the `pod`, the workload's `spec`, or the spec of its `job`, `autoscaler` or `budget`. */
  readonly kubernetes?: Name;
  /** In Docker's ServiceSpec; for the fields of a task, below `TaskTemplate`. */
  readonly docker?: Name;
  /** In the body of Docker's `POST /containers/create`. */
  readonly dockerRun?: Name;
}

export interface Details extends Names {
  /** Makes the flag from `value` alone. Flags without it have code of their own in spec/service/settings. */
  readonly help?: string | undefined;
  /** The letter of the short flag. */
  readonly short?: string;
  /** In the help. Default: that of the field which contains it. */
  readonly heading?: Heading;
  /** In `service inspect --pretty`. */
  readonly label?: string;
}

interface ScalarRow<V, T> extends Access<V, T>, Details {
  readonly value?: Value<V>;
}

type Item<V> = V extends readonly (infer One)[] ? One : V;

/** The fields of a message have rows of their own, so its row needs no `Access`. */
type Row<V, T> = [Item<V>] extends [string | number | boolean | Uint8Array]
  ? ScalarRow<V, T>
  : string extends keyof Item<V>
    ? ScalarRow<V, T>
    : Table<Item<V>> & Partial<Access<V, T>> & Details;

type Cases<Oneof> = Oneof extends { readonly kind: infer Kind extends keyof Oneof }
  ? [Kind, Oneof[Kind]]
  : never;

/** The name and type of every field, with the cases of a oneof in its place. */
type Members<T> = {
  [K in keyof T]-?: [NonNullable<T[K]>] extends [{ readonly kind: string }]
    ? Cases<NonNullable<T[K]>>
    : [K, NonNullable<T[K]>];
}[keyof T];

type Rows<T> = {
  readonly [M in Members<T> as M extends [infer K extends string, unknown] ? K : never]: M extends [
    unknown,
    infer V,
  ]
    ? Row<V, T>
    : never;
};

export interface Table<T> {
  readonly codec: proto.MessageCodec<T>;
  readonly rows: Rows<T>;
}

export const table = <T>(codec: proto.MessageCodec<T>, rows: NoInfer<Rows<T>>): Table<T> => ({
  codec,
  rows,
});

type Words<Text> = Text extends `${infer First} ${infer Rest}` ? First | Words<Rest> : Text;

/** The same row for each of the fields in `names`, which are separated by spaces. */
export function each<const R, Text extends string>(row: R, names: Text): Record<Words<Text>, R> {
  return Object.fromEntries(names.split(' ').map((name) => [name, row])) as Record<Words<Text>, R>;
}

/** The row of a field with a single value. */
export const setting = <V, T>(
  flag: string,
  value: Value<V>,
  access: Access<V, T>,
  details: Details,
): ScalarRow<V, T> => ({ flag, value, ...access, ...details });

/** The row of a field whose flag has code of its own, such as a list. `row`: its access, or the table of its message. */
export const coded = <const R>(flag: Name, row: R, details: Details): R & Details => ({
  flag,
  ...row,
  ...details,
});

export type Message = Readonly<Record<string, unknown>>;
export type Pairs = Readonly<Record<string, string>>;

/** A row or a table as code sees it that works on all of them. */
export interface AnyRow extends Partial<ScalarRow<unknown, Message>> {
  readonly codec?: proto.MessageCodec<Message>;
  readonly rows?: Readonly<Record<string, AnyRow>>;
}

export const asRow = <T>(one: Table<T>): AnyRow => one as unknown as AnyRow;

export const namesIn = (name: Name | undefined): readonly string[] => [name ?? []].flat();
