import { join } from 'node:path';
import { ClusterError, UsageError } from '#lib';
import { warner } from '../../cli.ts';
import type { CommandModule } from '../../command.ts';
import { addExamples } from '../../flags/shared-flags.ts';
import { checkStacks } from '../../import/check.ts';
import type { CheckedStack } from '../../import/check.ts';
import { withDocker } from '../../import/docker-client-io.ts';
import { dockerHostOf } from '../../import/docker-host.ts';
import { requireNew, writeFolder } from '../../import/folder-io.ts';
import { importSwarm } from '../../import/stacks.ts';
import { readSwarm } from '../../import/swarm.ts';
import { todoText } from '../../import/todo.ts';
import { renderTable } from '../../output/table.ts';

interface Options {
  readonly host?: string;
  readonly output: string;
}

type Entry = readonly [path: string, content: string | Uint8Array | undefined];

function entriesOf({ project, text, files }: CheckedStack): readonly Entry[] {
  const hasSecrets = Object.values(project.secrets ?? {}).some(({ file }) => file !== undefined);
  const entries: Entry[] = [['compose.yaml', text], ...files];
  if (hasSecrets) entries.push(['secrets', undefined]);
  return entries.map(([path, content]) => [`${project.name}/${path}`, content]);
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        'Reads a Docker Swarm and writes a Compose file for each of its stacks, with the contents of configs, into a new ' +
          'directory. TODO.md in it lists what needs a person: the values of secrets, the data of volumes, and settings that ' +
          'could not be carried over. Nothing is changed in the Swarm, and nothing is deployed. For TLS, set ' +
          'DOCKER_TLS_VERIFY and DOCKER_CERT_PATH as for docker.',
      )
      .option(
        '-H, --host <host>',
        'a manager of the Swarm: unix:///PATH, ssh://USER@HOST or tcp://HOST:PORT (default: DOCKER_HOST, or the local socket of Docker)',
      )
      .option('-o, --output <dir>', 'directory to create', 'swarm-import');
    addExamples(command, [
      'tsctl import swarm --host ssh://admin@manager1',
      '# After the steps in swarm-import/TODO.md',
      'tsctl stack deploy -c swarm-import/shop/compose.yaml shop',
    ]);
    command.action(async ({ host, output }: Options) => {
      if (host === undefined && command.optsWithGlobals<Options>().host !== undefined)
        throw new UsageError("--host must follow 'import swarm' to name a manager of the Swarm");
      if (output === '') throw new UsageError('--output is empty: name a new directory');
      const docker = dockerHostOf(host, cli.env);
      requireNew(output);
      const { stacks: imported, tasks } = importSwarm(await withDocker(docker, cli, readSwarm));
      if (imported.length === 0)
        throw new ClusterError(
          'NOT_FOUND',
          `the Swarm at ${docker.text} has no services: nothing was written`,
        );
      const stacks = await checkStacks(imported);
      cli.signal.throwIfAborted();
      const todo: Entry = ['TODO.md', todoText(stacks, tasks)];
      writeFolder(output, new Map([...stacks.flatMap(entriesOf), todo]));
      const rows = stacks.map(({ project: { name, services } }) => [
        name,
        String(Object.keys(services).length),
        join(output, name, 'compose.yaml'),
      ]);
      cli.terminal.out(renderTable(['STACK', 'SERVICES', 'FILE'], rows));
      for (const { project, errors } of stacks)
        if (errors.length > 0)
          warner(cli)(`stack ${project.name} cannot be deployed until its file is corrected`);
      cli.terminal.err(
        `Imported the Swarm at ${docker.text}. Before you deploy, read ${join(output, 'TODO.md')}.\n`,
      );
    });
  },
};
