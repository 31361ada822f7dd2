/**
 * The phrases in which a task's status names another service or task, possibly of another stack. Updates, deployments,
 * runs of jobs, alerts and events store quotes of that status, so the names are hidden in the text. Stored quotes keep
 * their wording: add phrases, and never change one.
 */
import { hiddenName } from '#proto';

const phrases = {
  preemptor: 'preempted by',
  owningService: 'belongs to service',
  owningTask: 'belongs to task',
} as const;

/** `name`: that of a service or task, or the id of a task. */
export const mention = (kind: keyof typeof phrases, name: string): string =>
  `${phrases[kind]} ${name}`;

const mentions = new RegExp(
  String.raw`\b(${Object.values(phrases).join('|')}) ([\w-]+)[\w.-]*`,
  'g',
);

/** `isKnown` gets the name of a service, or the id of a task. */
export const hideMentions = (text: string, isKnown: (ref: string) => boolean): string =>
  text.replace(mentions, (all, phrase: string, ref: string) =>
    isKnown(ref) ? all : `${phrase} ${hiddenName}`,
  );
