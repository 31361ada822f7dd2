/** A chart's notes print commands of kubectl, which do not work here. This finds Tessera's for them. */
import type { StackSpec } from '#proto';
import { hookLabel, keyLabel, kindLabel, nameLabel } from '../namespace.ts';

const wordsOf = (line: string): readonly string[] => line.split(/[^\w.-]+/);

function secretCommands(line: string, { secrets }: StackSpec): readonly string[] {
  const words = wordsOf(line);
  const named = secrets
    .flatMap(({ spec }) => spec ?? [])
    .filter(({ labels }) => words.includes(labels[nameLabel] ?? ' '));
  const key = /\.data(?:\.|\[['"]| ")([\w.\\-]+)/.exec(line)?.[1]?.replaceAll('\\', '');
  const meant = named.filter(({ labels }) => key === undefined || labels[keyLabel] === key);
  return meant.length === 0
    ? ['tsctl secret ls']
    : meant.map(({ name }) => `tsctl secret show ${name}`);
}

/** The service that the line names, or the only one; else a placeholder. */
function serviceIn(line: string, { services }: StackSpec): string {
  const words = wordsOf(line).flatMap((word) => [word, word.replace(/-\d+$/, '')]);
  const own = services.filter(({ labels }) => !(hookLabel in labels));
  const named = own.find(({ labels }) => words.includes(labels[nameLabel] ?? ' '));
  return (named ?? (own.length === 1 ? own[0] : undefined))?.name ?? 'SERVICE';
}

/** A pod of a StatefulSet is a certain task, since only one of them may be the primary. */
function targetIn(line: string, spec: StackSpec): string {
  const pods = wordsOf(line).map((word) => /^(.+)-(\d{1,6})$/.exec(word) ?? []);
  for (const [, set, index] of pods) {
    const found = spec.services.find(
      ({ labels }) => labels[kindLabel] === 'StatefulSet' && labels[nameLabel] === set,
    );
    if (found !== undefined) return `${found.name}.${Number(index) + 1}`;
  }
  return serviceIn(line, spec);
}

function containerFlagIn(line: string): string {
  const [own = ''] = line.split(' -- ');
  const name = /\s(?:-c|--container)[ =]([\w-]+)/.exec(own)?.[1];
  return name === undefined ? '' : ` -c ${name}`;
}

/** `line`: what follows `kubectl`. */
function commandsFor(line: string, spec: StackSpec): readonly string[] {
  const words = wordsOf(line);
  const has = (...choices: readonly string[]): boolean =>
    choices.some((one) => words.includes(one));
  const verbs = ['get', 'describe', 'exec', 'logs', 'run', 'port-forward', 'rollout', 'wait'];
  switch (words.find((word) => verbs.includes(word))) {
    case undefined:
      return [];
    // Notes run the application's own image as a client.
    case 'run':
    case 'exec':
      return [`tsctl exec -it${containerFlagIn(line)} ${targetIn(line, spec)} sh`];
    case 'logs':
      return [`tsctl service logs ${targetIn(line, spec)}`];
    case 'port-forward':
      return [
        'tsctl route ls    # there is no port-forward: enable the Ingress, or use a NodePort Service',
      ];
    default:
      if (has('secret', 'secrets')) return secretCommands(line, spec);
      if (has('ingress', 'ing')) return ['tsctl route ls'];
      if (has('node', 'nodes')) return ['tsctl node ls'];
      return [`tsctl stack ${has('svc', 'service', 'services') ? 'services' : 'ps'} ${spec.name}`];
  }
}

export function withTesseraCommands(notes: string, spec: StackSpec): string {
  const lines = [...notes.replaceAll('\\\n', ' ').matchAll(/\bkubectl ([^\n|;]*)/g)];
  const commands = new Set(lines.flatMap(([, line = '']) => commandsFor(line, spec)));
  if (commands.size === 0) return notes;
  return [notes, '', 'Instead of kubectl, use:', ...[...commands].map((one) => `  ${one}`)].join(
    '\n',
  );
}
