/** The warnings of `docker create` for settings that do not mean quite what they mean in Docker. Pure. */
import type { CreateBody } from './create-schema.ts';

export function differencesOf(given: CreateBody): readonly string[] {
  const policy = given.HostConfig?.RestartPolicy?.Name || 'no';
  const addresses = Object.values(given.NetworkingConfig?.EndpointsConfig ?? {}).flatMap(
    (endpoint) => endpoint?.IPAMConfig?.IPv4Address || [],
  );
  return [
    policy === 'always' &&
      "the restart policy 'always' acts as 'unless-stopped': a container that you have stopped stays stopped after a reboot",
    policy !== 'no' &&
      'the managers carry out the restart policy: the container is not restarted while its node cannot reach them, or they have no quorum',
    ...addresses.map(
      (address) =>
        `the container keeps the address ${address} while it is stopped: remove it before you start another with that address`,
    ),
    given.OpenStdin &&
      !given.AttachStdin &&
      "'docker attach' cannot write to the container once it has started: use 'docker exec -i'",
    given.OpenStdin &&
      given.AttachStdin &&
      given.Tty &&
      "the container is stopped when you detach or lose the connection: to keep it running, use 'docker run -d' and 'docker exec -it'",
  ].filter((line) => typeof line === 'string');
}
