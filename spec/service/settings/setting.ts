/** The fields of a service that people set one by one: in service files, in `x-tessera`, or as a front end's options. */
import { UsageError } from '#lib';
import type { ServiceSpec } from '#proto';

/** The API limit. */
export const replicasMax = 100_000;
export const countMax = 4_294_967_295;

/** How the front end writes the name of a field or option, such as `limit-cpu`, in messages. */
export type NameOf = (name: string) => string;

export const plainName: NameOf = (name) => name;

/** A field with a single value. */
export interface Setting {
  /** As in service files: "limit-cpu". */
  readonly name: string;
  /** Default: text. */
  readonly type?: 'boolean' | 'number' | undefined;
  /** `flag` is its name for errors, from `nameOf`. `value` of a boolean is "true" or "false". */
  readonly set: (spec: ServiceSpec, value: string, flag: string, nameOf: NameOf) => ServiceSpec;
}

/** A usage error about the value of a setting. */
export class SettingError extends UsageError {
  /** Its name, as in service files. */
  readonly setting: string;

  constructor(setting: string, message: string) {
    super(message);
    this.setting = setting;
  }
}

/** Runs `work`, whose usage errors are about this setting. */
export function forSetting<T>(name: string, work: () => T): T {
  try {
    return work();
  } catch (error) {
    throw error instanceof UsageError ? new SettingError(name, error.message) : error;
  }
}

export type Heading = (typeof headings)[number];

/** In the order in which front ends show them. */
export const headings = [
  ...(['General', 'Container', 'Health', 'Storage', 'Network', 'Resources', 'Placement'] as const),
  ...(['Restarts', 'Updates', 'Rollbacks', 'Jobs'] as const),
] as const;
