/** What a plan would lose because it was made in a browser. */
import { StackChangeKind } from '#proto';
import type { ChangePlan } from '#proto';
import type { Conversion } from './draft.ts';
import type { Tone } from './tone.ts';
import { emptiedVariables } from './variables.ts';

export interface Caution {
  readonly tone: Tone;
  readonly title: string;
  readonly text: string;
}

const listedMax = 8;

function listed(texts: readonly string[]): string {
  const all = [...new Set(texts)];
  const more = all.length > listedMax ? ` and ${all.length - listedMax} more` : '';
  return `${all.slice(0, listedMax).join(', ')}${more}`;
}

/** `plan`: with the values of its variables. */
export function cautionsOf(
  { objects }: ChangePlan,
  { unset, guesses }: Pick<Conversion, 'unset' | 'guesses'>,
): Caution[] {
  const emptied = objects.flatMap(({ name, fields }) =>
    fields.flatMap(emptiedVariables).map((variable) => `${variable} of ${name}`),
  );
  const placesOf = (kind: StackChangeKind): string[] =>
    guesses.flatMap(({ type, name, place }) =>
      objects.some((one) => one.kind === kind && one.type === type && one.name === name)
        ? place
        : [],
    );
  const [replaced, added] = [placesOf(StackChangeKind.UPDATED), placesOf(StackChangeKind.CREATED)];
  const loss = `A browser sees neither permissions nor empty folders. Every user in the container can read these files, only those that begin with #! are executable, and empty folders are left out. To keep them as they are on your disk, use 'tsctl stack deploy'.`;
  const caution = (tone: Tone, title: string, items: readonly string[], text: string): Caution[] =>
    items.length === 0 ? [] : [{ tone, title: `${title}: ${listed(items)}`, text }];
  const advice = 'Go back to the file, and enter the values under Variables.';
  return [
    ...caution('bad', 'Not set, and so empty', unset, advice),
    ...caution('bad', 'Would lose its value', emptied, 'It has a value now, and would be empty.'),
    ...caution('bad', 'Permissions and empty folders may be lost', replaced, loss),
    ...caution('warn', 'Copied without permissions', added, loss),
  ];
}
