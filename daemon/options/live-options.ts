/** The options of a running daemon. SIGHUP reads the configuration file again. */
import { documentedOptions, resolveOptions } from './options.ts';
import type { Env, Given, Options } from './options.ts';

/** These are read each time they are used; changing any other option requires a restart. */
const reloadable = new Set([
  ...['log-level', 'https-proxy', 'http-proxy', 'no-proxy'],
  ...['allow-privileged', 'allow-device', 'hostname'],
]);

/** Names of changed options. */
export interface Reloaded {
  readonly applied: readonly string[];
  readonly needRestart: readonly string[];
}

export class LiveOptions {
  /** The same object for the life of the daemon. */
  readonly current: Options;
  readonly #flags: Given;
  readonly #env: Env;
  /** The configuration file values that `current` is based on. */
  #file: Given;

  constructor(flags: Given, file: Given, env: Env) {
    this.current = resolveOptions(flags, file, env);
    this.#flags = flags;
    this.#env = env;
    this.#file = file;
  }

  /** INVALID_ARGUMENT, and no change, if any option is invalid. */
  reload(file: Given): Reloaded {
    const next = resolveOptions(this.#flags, file, this.#env);
    const changed = documentedOptions
      .filter(({ name }) => this.#flags[name] === undefined)
      .filter(({ name, standard }) => (this.#file[name] ?? standard) !== (file[name] ?? standard));
    const applied = changed.filter(({ name }) => reloadable.has(name));
    const { logLevel, allowsPrivileged, allowedDevices, hostname } = next;
    Object.assign(this.current, { logLevel, allowsPrivileged, allowedDevices, hostname });
    // Updated in place, because the runtime holds a reference to this object.
    Object.assign(this.current.proxy, next.proxy);
    const values = applied.map(({ name, standard }) => [name, file[name] ?? standard]);
    this.#file = { ...this.#file, ...Object.fromEntries(values) };
    const namesOf = (options: typeof changed): readonly string[] => options.map(({ name }) => name);
    return {
      applied: namesOf(applied),
      needRestart: namesOf(changed.filter((option) => !applied.includes(option))),
    };
  }
}
