/** Opens a link in the user's browser. */
import { spawn, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { basename, join } from 'node:path';
import type { Cli } from '../cli.ts';
import { configFolder } from '../platform.ts';

/** The program that opens a file on this desktop; undefined if there is no desktop. */
export function openerOf(platform: NodeJS.Platform, env: Cli['env']): string | undefined {
  if (env['BROWSER']) return env['BROWSER'];
  if (env['SSH_CONNECTION']) return undefined;
  if (platform === 'darwin') return 'open';
  if (platform === 'win32') return 'explorer.exe';
  return env['DISPLAY'] || env['WAYLAND_DISPLAY'] ? 'xdg-open' : undefined;
}

/** A browser that is a snap, as on Ubuntu, cannot read hidden folders. It can read its own, which this returns. */
export function snapFolder(env: Cli['env'], home: string): string | undefined {
  if (!existsSync(join(home, 'snap'))) return undefined;
  const options = { env, encoding: 'utf8', timeout: 5_000 } as const;
  // A snap's entry is SNAP_APP.desktop.
  const browser =
    env['BROWSER'] || spawnSync('xdg-settings', ['get', 'default-web-browser'], options).stdout;
  const [name] = /^[a-z0-9-]+/.exec(basename(browser || '')) ?? [];
  const folder = name && join(home, 'snap', name, 'common');
  return folder && existsSync(folder) ? join(folder, 'tessera') : undefined;
}

/**
 * Other users of the machine can read the arguments of a program, so the browser gets a private file that leads to the
 * link. Failures are ignored, since the link is printed too.
 */
export function openInBrowser(url: string, env: Cli['env']): void {
  const opener = openerOf(process.platform, env);
  if (opener === undefined) return;
  try {
    const folder = snapFolder(env, homedir()) ?? configFolder(process.platform, env, homedir());
    const file = join(folder, 'dashboard.html');
    const target = url.replaceAll(/["&<>]/g, (one) => `&#${one.charCodeAt(0)};`);
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    rmSync(file, { force: true });
    writeFileSync(file, `<!doctype html><meta http-equiv="refresh" content="0;url=${target}">\n`, {
      mode: 0o600,
      flag: 'wx',
    });
    spawn(opener, [file], { env, stdio: 'ignore', detached: true })
      .on('error', () => undefined)
      .unref();
  } catch {
    // No home directory, or a read-only one.
  }
}
