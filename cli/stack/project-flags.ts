/** The flags that select Compose files. */
import type { Command } from 'commander';
import type { LoadRequest } from '#spec/compose/load/load-project';
import type { Cli } from '../cli.ts';
import { collect, flagOf } from '../flags/shared-flags.ts';

export interface ProjectFlags {
  readonly composeFile?: readonly string[];
  readonly envFile?: readonly string[];
  readonly profile?: readonly string[];
  readonly projectDirectory?: string;
}

export function addProjectFlags(command: Command): void {
  command
    .option(
      '-c, --compose-file <file>',
      "Compose file, or '-' for standard input; later files override earlier ones (repeatable; default: compose.yaml)",
      collect,
    )
    .option(
      '--env-file <file>',
      'read variables from this file instead of .env (repeatable)',
      collect,
    )
    .option('--profile <name>', 'enable the services in a profile (repeatable)', collect)
    .option(
      '--project-directory <dir>',
      "base directory for relative paths (default: the first file's directory)",
    );
}

/** `name` defaults to the project name. */
export function projectRequest(
  cli: Cli,
  name: string | undefined,
  flags: ProjectFlags,
): LoadRequest {
  return {
    files: flags.composeFile ?? [],
    folder: process.cwd(),
    env: cli.env,
    envFiles: flags.envFile ?? [],
    nameOf: flagOf,
    profiles: flags.profile ?? [],
    ...(flags.projectDirectory === undefined ? {} : { projectFolder: flags.projectDirectory }),
    ...(name === undefined ? {} : { name }),
  };
}
