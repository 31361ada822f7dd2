/** Finds objects by a part of their name or id. */
import { compareNames } from './format.ts';

export interface Findable {
  readonly name: string;
  /** Such as "service". It may be typed before the name. */
  readonly kind: string;
  readonly id?: string;
}

/** Shorter beginnings of ids would match by chance. */
const idLengthMin = 4;

function hasInOrder(name: string, letters: string): boolean {
  let at = -1;
  for (const letter of letters) if ((at = name.indexOf(letter, at + 1)) < 0) return false;
  return true;
}

/** Lower is better; Infinity = no match. */
function distance({ name, kind, id }: Findable, word: string): number {
  const lower = name.toLowerCase();
  if (lower === word) return 0;
  const at = lower.indexOf(word);
  if (at >= 0) return at === 0 || /[^a-z\d]/.test(lower.charAt(at - 1)) ? 1 : 2;
  if (word.length >= idLengthMin && id?.startsWith(word) === true) return 1;
  if (kind.startsWith(word)) return 3;
  return hasInOrder(lower, word) ? 4 : Infinity;
}

/** The best matches of all words, shorter names first. Without words, the first items as they are. */
export function search<T extends Findable>(
  items: readonly T[],
  text: string,
  countMax: number,
): T[] {
  const words = text.toLowerCase().match(/\S+/g);
  if (words === null) return items.slice(0, countMax);
  return items
    .map((item) => ({ item, sum: words.reduce((sum, word) => sum + distance(item, word), 0) }))
    .filter(({ sum }) => sum < Infinity)
    .sort(
      (a, b) =>
        a.sum - b.sum ||
        a.item.name.length - b.item.name.length ||
        compareNames(a.item.name, b.item.name),
    )
    .slice(0, countMax)
    .map(({ item }) => item);
}
