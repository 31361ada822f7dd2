import type { CommandModule } from '../command.ts';
import { addExamples } from '../flags/shared-flags.ts';
import { defaultHost } from '#client/contexts-io';
import { dialStdio } from '#client/dial-stdio-io';

const defaultSocket = defaultHost.slice('unix://'.length);

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        'Connects standard input and output to the socket of the daemon on this machine, whatever the current context is. ' +
          'A tsctl on another machine runs this command through ssh when its host is ssh://USER@HOST.',
      )
      .argument('[SOCKET]', 'path of the socket', defaultSocket)
      .option('--docker', "serve 'docker -H ssh://', by default from docker.sock");
    addExamples(command, [
      '# In ~/.ssh/authorized_keys: a key that gets no shell',
      'restrict,command="tsctl dial-stdio" ssh-ed25519 AAAA...',
      '# A key for the docker CLI, on a host that has none',
      'restrict,command="tsctl dial-stdio --docker" ssh-ed25519 AAAA...',
    ]);
    command.action((socket: string, { docker = false }: { readonly docker?: boolean }) => {
      const isBeside = docker && socket === defaultSocket;
      const path = isBeside ? socket.replace(/[^/]+$/, 'docker.sock') : socket;
      return dialStdio(path, cli.signal, docker);
    });
  },
};
