/** What is read back of containers. */
import type { Scenarios } from '#test/_support/docker-scenarios/scenario';

export const scenarios: Scenarios = {
  'an ended container has its exit code and its output': {
    async run(s) {
      const args = ['run', '--name', s.name, 'box:1', 'sh', '-c', 'echo out; exit 3'];
      const { code, stdout } = await s.tryDocker(args);
      s.see('run', { code, stdout });
      s.see(
        'state',
        await s.docker('inspect', '-f', '{{.State.Status}} {{.State.ExitCode}}', s.name),
      );
    },
  },
};
