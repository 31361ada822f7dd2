/** How something is doing. Each tone has one colour and one icon, and always comes with a word. */
export type Tone = 'bad' | 'warn' | 'busy' | 'ok' | 'idle';

export interface State {
  readonly tone: Tone;
  /** One or two words, such as "Rolling back". */
  readonly text: string;
}

const worstFirst: readonly Tone[] = ['bad', 'warn', 'busy', 'ok', 'idle'];

/** For sorting: the worst tone has the lowest rank. */
export const rankOf = (tone: Tone): number => worstFirst.indexOf(tone);

export const needsAttention = (tone: Tone): boolean => tone === 'bad' || tone === 'warn';
