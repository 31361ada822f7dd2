/** The options of a log request that select lines by content and end time. Managers check them, and nodes apply them. */
import { ClusterError, messageOf } from '#lib';
import type { LogOptions } from './gen/tessera.ts';

const patternLengthMax = 512;
/** Matching takes at most this many steps for each character, during which the node does nothing else. */
const instructionsMax = 300;

export type LineTest = (line: Uint8Array) => boolean;

/** Whether the request has options that older daemons would ignore. */
export const hasLogFilter = ({ grep, untilMs }: LogOptions): boolean => grep !== '' || untilMs > 0;

function invalid(message: string): ClusterError {
  return new ClusterError('INVALID_ARGUMENT', message);
}

/** The test for `options.grep`. INVALID_ARGUMENT if the expression or the times cannot be used. */
export async function compileLogFilter(options: LogOptions): Promise<LineTest> {
  const { grep, untilMs, sinceMs, follow } = options;
  if (untilMs > 0 && follow) throw invalid('--until cannot be used with --follow');
  if (untilMs > 0 && untilMs <= sinceMs) throw invalid('--until must be later than --since');
  if (grep === '') return () => true;
  if (grep.length > patternLengthMax)
    throw invalid(`--grep is longer than ${patternLengthMax} characters: use a shorter expression`);
  const decoder = new TextDecoder();
  if (!/[\\^$.|?*+()[\]{}]/.test(grep)) return (line) => decoder.decode(line).includes(grep);
  // Loaded on demand, since most nodes never need it.
  const { RE2JS } = await import('re2js');
  let expression;
  try {
    expression = RE2JS.compile(grep);
  } catch (error) {
    const reason = messageOf(error).replace('error parsing regexp: ', '');
    throw invalid(
      `--grep is not a valid RE2 expression (${reason}): put \\ before a special character to search for it`,
    );
  }
  if (expression.programSize() > instructionsMax)
    throw invalid('--grep is too complex: use fewer alternatives or smaller repetition counts');
  return (line) => expression.test(decoder.decode(line));
}
