import { StackRunState, StackState } from '#proto';
import type { Stack, StackStatus } from '#proto';

const words: Readonly<Record<StackState, string>> = {
  [StackState.DEPLOYING]: 'deploying',
  [StackState.DEPLOYED]: 'deployed',
  [StackState.ROLLING_BACK]: 'rolling back',
  [StackState.ROLLED_BACK]: 'rolled back',
  [StackState.FAILED]: 'failed',
  [StackState.REMOVING]: 'removing',
};

export const stateText = (status: StackStatus | undefined): string =>
  words[status?.state ?? StackState.DEPLOYING];

const runWords: Readonly<Record<StackRunState, string>> = {
  [StackRunState.STARTED]: '',
  [StackRunState.STOPPING]: 'stopping',
  [StackRunState.STOPPED]: 'stopped',
  [StackRunState.RESTARTING]: 'restarting',
  [StackRunState.STARTING]: 'starting',
};

/** The state of its last deployment, unless the stack is stopped or on its way. */
export function stackStateText({ status, runStatus }: Stack): string {
  const word = runWords[runStatus?.state ?? StackRunState.STARTED];
  return word === '' || status?.state === StackState.REMOVING ? stateText(status) : word;
}

/** As in "service shop_web: did not start in time"; empty if nothing has failed. */
export function failureText(status: StackStatus | undefined): string {
  const { failedService = '', message = '' } = status ?? {};
  return failedService === '' ? message : `service ${failedService}: ${message}`;
}
