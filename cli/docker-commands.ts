/** What to use instead of docker commands that `tsctl` lacks or names differently. */

const tasks = "use 'tsctl service ps SERVICE', or 'tsctl node ps NODE'";
const logs = "use 'tsctl service logs SERVICE'";
const start = "use 'tsctl service scale SERVICE=REPLICAS'";
const restart = "use 'tsctl service update --force SERVICE'";
const remove = "use 'tsctl service rm SERVICE'";
const inspect = "use 'tsctl service inspect SERVICE'";
const processes = "use 'tsctl exec TASK ps'";
const build = "build it with docker, then send it with 'tsctl image push IMAGE'";
const prune = "use 'tsctl image prune' and 'tsctl volume prune'";
const connect = (flag: string): string => `use 'tsctl service update ${flag} NETWORK SERVICE'`;

const containers: Readonly<Record<string, string>> = {
  attach: logs,
  inspect,
  kill: restart,
  logs,
  ps: tasks,
  restart,
  rm: remove,
  start,
  stop: start,
  top: processes,
};

/** Keyed by the words after `tsctl`. */
const advice: Readonly<Record<string, string>> = {
  ...containers,
  ...Object.fromEntries(
    Object.entries(containers).map(([key, text]) => [`container ${key}`, text]),
  ),
  build,
  compose: "use 'tsctl stack deploy -c compose.yaml STACK'",
  container: tasks,
  'container cp': "use 'tsctl cp'",
  'container exec': "use 'tsctl exec'",
  'container run': "use 'tsctl run'",
  'container stats': "use 'tsctl stats'",
  create: "use 'tsctl service create IMAGE'",
  'image build': build,
  images: "use 'tsctl image ls'",
  load: "use 'tsctl image load FILE'",
  'network connect': connect('--network-add'),
  'network disconnect': connect('--network-rm'),
  'network prune': "use 'tsctl network rm NETWORK'",
  port: "use 'tsctl service ls'",
  pull: "use 'tsctl image pull IMAGE'",
  push: "use 'tsctl image push IMAGE'",
  rmi: "use 'tsctl image rm IMAGE'",
  save: "use 'tsctl image save IMAGE'",
  system: "see 'tsctl info', 'tsctl events' and 'tsctl image prune'",
  tag: "use 'tsctl image tag IMAGE NAME'",
  'service exec': "use 'tsctl exec'",
  'service restart': restart,
  'service start': start,
  'service stop': start,
  'system events': "use 'tsctl events'",
  'system info': "use 'tsctl info'",
  'system prune': prune,
};

export const dockerCommands: readonly string[] = Object.keys(advice);

/** `words`: a command that `tsctl` does not have, and the word after it. */
export function dockerAdvice(words: readonly string[]): string | undefined {
  const known = [words.slice(0, 2).join(' '), words[0] ?? ''];
  const key = known.find((each) => Object.hasOwn(advice, each));
  return key === undefined ? undefined : advice[key];
}
