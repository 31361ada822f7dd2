/** The list of what a person has to do after an import. */
import type { CheckedStack } from './check.ts';
import type { Tasks } from './stacks.ts';

/** Names from the Swarm may contain line feeds and escape sequences. */
const item = (line: string): string => `- ${line.replaceAll(/\p{Cc}/gu, ' ')}\n`;

function section(title: string, advice: string, lines: readonly string[]): string {
  if (lines.length === 0) return '';
  return `\n## ${title}\n\n${advice}\n\n${[...new Set(lines)].map(item).join('')}`;
}

export function todoText(stacks: readonly CheckedStack[], tasks: Tasks): string {
  return [
    '# Moving from Swarm\n\nRun the commands in this directory. The Compose files contain environment variables, which may be\n' +
      'passwords: read them before you commit or share them.\n',
    section(
      'Correct the files',
      'A deployment would be refused for these reasons. `tsctl stack config -q -c FILE` checks a file again.',
      stacks.flatMap(({ errors }) => errors),
    ),
    section('Check the differences', 'These settings are not the same as in the Swarm.', [
      ...tasks.differences.toSorted(),
      ...stacks.flatMap(({ warnings }) => warnings),
    ]),
    section(
      'Supply the secrets',
      'Docker does not give out the values of secrets. Write each into its file. A running task has it:\n' +
        '`docker exec CONTAINER cat /run/secrets/NAME`.',
      tasks.secrets,
    ),
    section('Label the nodes', "Use the names of the cluster's nodes.", tasks.nodes),
    section(
      'Deploy',
      'Run `tsctl login` for private registries first, and keep this order.',
      stacks.map(
        ({ project: { name } }) => `\`tsctl stack deploy -c ${name}/compose.yaml ${name}\``,
      ),
    ),
    section(
      'Copy the data of volumes',
      'Volumes start empty. Stop the service in the Swarm, and on the node that has the data run\n' +
        '`docker run --rm -v NAME:/data:ro busybox tar -C /data -c . > NAME.tar`. Restore that file between\n' +
        '`tsctl stack stop STACK` and `tsctl stack start STACK`. Options that a volume got from\n' +
        '`docker volume create`, as for NFS, are not imported: add them as `driver_opts` before you deploy.',
      tasks.volumes,
    ),
    section('Not imported', 'No service uses these.', tasks.unused),
  ].join('');
}
