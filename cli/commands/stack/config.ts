import { resolve } from 'node:path';
import { stringify } from 'yaml';
import type { StackSpec } from '#proto';
import { UsageError } from '#lib';
import type { Cli } from '../../cli.ts';
import type { CommandModule } from '../../command.ts';
import { projectText } from '#spec/compose/index';
import { parseChoice } from '#spec/scalars/choice';
import { addExamples, ignoreRolesHelp } from '../../flags/shared-flags.ts';
import { renderTable } from '../../output/table.ts';
import { checkStack } from '#spec/compose/check-stack';
import { addProjectFlags, projectRequest } from '../../stack/project-flags.ts';
import { convertFiles, readFiles } from '#client/checkout/read-stack-io';
import type { ProjectFlags } from '../../stack/project-flags.ts';
import { shownStack } from '#client/stack/revisions';
import type { ProjectFiles } from '#spec/compose/index';
import type { Manifest } from '#spec/kubernetes/index';
import { manifestStack, namespaceOf } from '../../stack/apply-manifests.ts';
import { looksLikeManifest, readManifestFiles } from '#client/checkout/manifest-files-io';
import { projectFiles } from '#client/checkout/project-files-io';
import { supportTables } from '#spec/compose/support';
import type { Support } from '#spec/compose/support';
import { frontEnd } from '../../front-end.ts';

interface Options extends ProjectFlags {
  readonly format: string;
  readonly namespace?: string;
  readonly ignoreRoles?: boolean;
  readonly images?: boolean;
  readonly quiet?: boolean;
  readonly services?: boolean;
  readonly support?: boolean;
}

const formats = { yaml: 'yaml', json: 'json' } as const;

function printSupport(cli: Cli): void {
  const rows = Object.entries(supportTables).flatMap(([place, table]) =>
    Object.entries<Support>(table).map(([name, { level, note, applies }]) => [
      place === '' ? name : `${place}.${name}`,
      applies === undefined ? level : `${level} (some values)`,
      note,
    ]),
  );
  cli.terminal.out(renderTable(['ATTRIBUTE', 'SUPPORT', 'NOTE'], rows));
}

function imagesOf(spec: StackSpec): readonly string[] {
  const images = spec.services.flatMap(({ task }) =>
    [...(task?.initContainers ?? []), ...(task?.containers ?? [])].map(({ image }) => image),
  );
  return [...new Set(images)];
}

/** `manifests` is set if that is what the files are. `files` has what was read from pipes, which can be read only once. */
async function readInputs(
  { signal }: Cli,
  paths: readonly string[],
): Promise<{ readonly manifests?: readonly Manifest[]; readonly files: ProjectFiles }> {
  const disk = projectFiles(signal);
  const [first = ''] = paths;
  // The loader of Compose files has the better errors.
  const head =
    first === ''
      ? []
      : await readManifestFiles([first], false, signal).catch((error: unknown) => {
          if (first === '-') throw error;
          return [];
        });
  if (head.some(({ text }) => looksLikeManifest(text)))
    return {
      manifests: [...head, ...(await readManifestFiles(paths.slice(1), false, signal))],
      files: disk,
    };
  const { text } = head.find(({ file }) => first === '-' || file === first) ?? {};
  const isFirst = (path: string): boolean => path === (first === '-' ? first : resolve(first));
  return {
    files: {
      read: (path) =>
        text !== undefined && isFirst(path) ? Promise.resolve(text) : disk.read(path),
    },
  };
}

function printManifests(
  cli: Cli,
  name: string | undefined,
  manifests: readonly Manifest[],
  options: Options,
  format: keyof typeof formats,
): void {
  const namespace = namespaceOf(manifests, options.namespace) ?? 'default';
  const ignoresRoles = options.ignoreRoles === true;
  const spec = manifestStack(cli, manifests, { stack: name ?? namespace, namespace, ignoresRoles });
  if (options.quiet === true) return;
  const names = options.services === true ? spec.services.map((one) => one.name) : undefined;
  const lines = options.images === true ? imagesOf(spec) : names;
  const shown = shownStack(spec);
  const text =
    format === 'json'
      ? `${JSON.stringify(shown, undefined, 2)}\n`
      : stringify(shown, { lineWidth: 0 });
  cli.terminal.out(lines?.map((line) => `${line}\n`).join('') ?? text);
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        'Loads Compose files as a deployment would, without contacting a cluster, and prints the result: files merged, ' +
          'variables interpolated and short syntax expanded. For Kubernetes manifests, prints the stack that they become.',
      )
      .argument('[STACK]', 'name of the stack (default: the project name)');
    addProjectFlags(command);
    command
      .option('--format <format>', 'output format: yaml or json', 'yaml')
      .option('-n, --namespace <name>', 'namespace of Kubernetes manifests')
      .option('--ignore-roles', ignoreRolesHelp)
      .option('--services', 'only print the names of the services')
      .option('--images', 'only print the images')
      .option('-q, --quiet', 'only validate the files')
      .option('--support', 'print how each Compose attribute is supported');
    addExamples(command, [
      'tsctl stack config',
      '# Validate files before committing them',
      'tsctl stack config -q -c compose.yaml -c production.yaml',
      '# Show what Kubernetes manifests become',
      'tsctl stack config -c guestbook/',
      '# List what is supported, translated, ignored or refused',
      'tsctl stack config --support',
    ]);
    command.action(async (name: string | undefined, options: Options) => {
      if (options.support === true) {
        printSupport(cli);
        return;
      }
      const format = parseChoice('--format', options.format, formats);
      const { manifests, files } = await readInputs(cli, options.composeFile ?? []);
      if (manifests !== undefined) {
        printManifests(cli, name, manifests, options, format);
        return;
      }
      if (options.namespace !== undefined || options.ignoreRoles === true)
        throw new UsageError('--namespace and --ignore-roles are for Kubernetes manifests');
      const read = await readFiles(projectRequest(cli, name, options), files);
      const { services } = read.project;
      // Print even if the cluster cannot run the project: the error that follows explains why.
      if (options.quiet !== true && options.images !== true)
        cli.terminal.out(
          options.services === true
            ? Object.keys(services)
                .map((key) => `${key}\n`)
                .join('')
            : projectText(read.project, format),
        );
      const { spec, idle } = await convertFiles(frontEnd(cli), read);
      try {
        checkStack(read.project, spec);
      } catch (error) {
        throw error instanceof UsageError ? read.errorWithLocation(error) : error;
      }
      if (idle.length > 0)
        cli.terminal.err(
          `tsctl: these attributes have no effect in a cluster: ${idle.join(', ')}\n`,
        );
      if (options.images === true && options.quiet !== true)
        cli.terminal.out(
          imagesOf(spec)
            .map((image) => `${image}\n`)
            .join(''),
        );
    });
  },
};
