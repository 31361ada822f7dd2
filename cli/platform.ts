/** What differs between Linux, macOS and Windows in the environment of `tsctl`. */
import { posix, win32 } from 'node:path';

type Environment = Readonly<Record<string, string | undefined>>;

/** The folder of contexts. */
export function configFolder(platform: NodeJS.Platform, env: Environment, home: string): string {
  const isWindows = platform === 'win32';
  const paths = isWindows ? win32 : posix;
  const given = env['XDG_CONFIG_HOME'] || (isWindows ? env['APPDATA'] : undefined);
  return paths.resolve(given || paths.join(home, '.config'), 'tessera');
}

/** The file in which `helm repo add` records repositories. */
export function helmRepositoriesFile(platform: NodeJS.Platform, env: Environment): string {
  const isWindows = platform === 'win32';
  const { join } = isWindows ? win32 : posix;
  const usual =
    (isWindows ? env['APPDATA'] : undefined) ||
    join(env['HOME'] ?? '/', platform === 'darwin' ? 'Library/Preferences' : '.config');
  const folder = env['HELM_CONFIG_HOME'] || join(env['XDG_CONFIG_HOME'] || usual, 'helm');
  return env['HELM_REPOSITORY_CONFIG'] || join(folder, 'repositories.yaml');
}

/** Windows does not set HOME, by which `~` in Compose files and docker's configuration are found. */
export const withHome = (platform: NodeJS.Platform, env: Environment, home: string): Environment =>
  platform === 'win32' && !env['HOME'] ? { ...env, HOME: home } : env;
