/**
 * `tsctl __complete LINE`, called by the completion scripts: prints candidates for the end of the line, one per line, with
 * a description after a tab. Names are read from the cluster. If that fails or is slow, they are omitted without an error.
 */
import { shortId } from '#lib';
import { ControlService, mainContainer } from '#proto';
import type { Cli } from '../cli.ts';
import type { Connection } from '#client/connection';
import { globalFlagsWithValue } from '../flags/global-flags.ts';
import type { GlobalOptions } from '../flags/global-flags.ts';
import { buildProgram } from '../build-program.ts';
import type { CliFactory } from '../build-program.ts';
import { taskName } from '#client/lists';
import { expectedAt } from './expected.ts';
import type { Candidate, LiveKind } from './expected.ts';

/** Short, because the user is waiting. */
const deadlineMs = 1_000;
/** Longer lists are not useful in a shell. */
const candidatesMax = 500;

/** Instructs the scripts to complete file names. */
const fileMark = ':files';

const neverUsed = (): never => {
  throw new Error('commands must not run during completion');
};

type Source = (connection: Connection) => Promise<readonly Candidate[]>;

const limits = { deadlineMs };

const services: Source = async (connection) => {
  const answer = await connection.call(ControlService.listServices, {}, limits);
  return answer.services.map(({ spec }) => ({
    text: spec?.name ?? '',
    help: mainContainer(spec?.name ?? '', spec?.task)?.image ?? '',
  }));
};

const sources: Readonly<Record<Exclude<LiveKind, 'context'>, Source>> = {
  service: services,
  alert: async (connection) => {
    const { alerts } = await connection.call(ControlService.listAlerts, {}, limits);
    return alerts.map(({ id, summary }) => ({ text: shortId(id), help: summary }));
  },
  silence: async (connection) => {
    const { silences } = await connection.call(ControlService.listAlerts, {}, limits);
    return silences.map(({ id, comment }) => ({ text: shortId(id), help: comment }));
  },
  channel: async (connection) => {
    const { channels } = await connection.call(ControlService.listAlertChannels, {}, limits);
    return channels.map(({ spec }) => ({ text: spec?.name ?? '' }));
  },
  zone: async (connection) => {
    const { zones } = await connection.call(ControlService.listDnsZones, {}, limits);
    return zones.map(({ zone }) => ({ text: zone?.spec?.name ?? '' }));
  },
  kind: async (connection) => {
    const { rules } = await connection.call(ControlService.listAlertRules, {}, limits);
    return rules.map(({ id, description }) => ({ text: id, help: description }));
  },
  node: async (connection) => {
    const { nodes } = await connection.call(ControlService.listNodes, {}, limits);
    return nodes.map(({ id, description }) => ({ text: description?.hostname || id, help: id }));
  },
  registry: async (connection) => {
    const { logins } = await connection.call(ControlService.listRegistryLogins, {}, limits);
    return logins.map(({ registry, username }) => ({ text: registry, help: username }));
  },
  network: async (connection) => {
    const { networks } = await connection.call(ControlService.listNetworks, {}, limits);
    return networks.map(({ spec }) => ({ text: spec?.name ?? '' }));
  },
  secret: async (connection) => {
    const { secrets } = await connection.call(ControlService.listSecrets, {}, limits);
    return secrets.map(({ spec }) => ({ text: spec?.name ?? '' }));
  },
  config: async (connection) => {
    const { configs } = await connection.call(ControlService.listConfigs, {}, limits);
    return configs.map(({ spec }) => ({ text: spec?.name ?? '' }));
  },
  volume: async (connection) => {
    const { volumes } = await connection.call(ControlService.listVolumes, {}, limits);
    return volumes.map(({ spec }) => ({ text: spec?.name ?? '' }));
  },
  image: async (connection) => {
    const { nodes } = await connection.call(ControlService.listImages, {}, limits);
    return nodes.flatMap(({ images }) =>
      images.flatMap(({ names }) => names.map((text) => ({ text }))),
    );
  },
  route: async (connection) => {
    const { routes } = await connection.call(ControlService.listRoutes, {}, limits);
    return routes.map(({ route, serviceName }) => ({ text: route?.host ?? '', help: serviceName }));
  },
  stack: async (connection) => {
    const { stacks } = await connection.call(ControlService.listStacks, {}, limits);
    return stacks.map(({ name }) => ({ text: name }));
  },
  task: async (connection) => {
    const { tasks } = await connection.call(ControlService.listTasks, {}, limits);
    return tasks.map((task) => ({ text: taskName(task), help: task.id }));
  },
};

async function liveNames(cli: Cli, kinds: readonly LiveKind[]): Promise<readonly Candidate[]> {
  const found = kinds.map(async (kind) => {
    try {
      if (kind === 'context')
        return cli.contexts.list().map(({ name, host }) => ({ text: name, help: host }));
      return await sources[kind](await cli.connect());
    } catch {
      return [];
    }
  });
  return (await Promise.all(found)).flat();
}

/** The global flags on the line, which select the daemon. */
function globalsOf(words: readonly string[]): GlobalOptions {
  const globals: Record<string, string> = {};
  for (let at = 0; globalFlagsWithValue.has(words[at] ?? ''); at += 2) {
    const flag = { '-H': '--host', '-c': '--context' }[words[at] ?? ''] ?? words[at] ?? '';
    const key = flag.slice(2).replace(/-(\w)/g, (_, letter: string) => letter.toUpperCase());
    globals[key] = words[at + 1] ?? '';
  }
  return globals;
}

/** Shell metacharacters. The shell inserts candidates unquoted, and nodes choose their own names. */
const special = /^-|[\s\p{Cc}'"`$\\;&|<>(){}[\]*?!#]/u;

/**
 * Splits an incomplete command line into words like a shell. The last one is the word at the cursor, empty after a space.
 * Quotes may be unclosed.
 */
export function wordsOfLine(line: string): string[] {
  const words = [''];
  let quote = '';
  const add = (text: string): void => {
    words[words.length - 1] += text;
  };
  for (let at = 0; at < line.length; at++) {
    const letter = line.charAt(at);
    if (letter === '\\' && quote !== "'") add(line.charAt(++at));
    else if (quote !== '') {
      if (letter === quote) quote = '';
      else add(letter);
    } else if (letter === '"' || letter === "'") quote = letter;
    else if (!/\s/.test(letter)) add(letter);
    else if (words.at(-1) !== '') words.push('');
  }
  return words;
}

export async function complete(line: string, makeCli: CliFactory): Promise<string> {
  const words = wordsOfLine(line).slice(1);
  const current = words.at(-1) ?? '';
  const expected = await expectedAt(words, async (leaf) => {
    const printer = { out: neverUsed, err: neverUsed };
    const { program, made } = await buildProgram(
      neverUsed,
      leaf === undefined ? [] : [leaf],
      printer,
    );
    return (leaf && made.get(leaf)) ?? program;
  });
  const names =
    expected.live.length === 0 ? [] : await liveNames(makeCli(globalsOf(words)), expected.live);
  const all = [
    ...expected.candidates,
    ...names
      .filter(({ text }) => !special.test(text))
      .map(({ text, help }) => ({ text: text + expected.behind, help })),
  ].map(({ text, help }) => ({ text: expected.before + text, help }));
  const wanted = all.filter(
    ({ text }) => text.startsWith(current) && !expected.given.includes(text) && !/\s/.test(text),
  );
  const unique = [...new Map(wanted.map((one) => [one.text, one])).values()];
  const lines = unique
    .slice(0, candidatesMax)
    .map(({ text, help = '' }) => `${text}\t${help.replace(/\p{Cc}/gu, ' ')}`.trimEnd());
  return [...lines, ...(expected.isFile ? [fileMark] : [])].map((one) => `${one}\n`).join('');
}
