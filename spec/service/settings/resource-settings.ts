/** The list of a task's generic resources. */
import { parseInteger } from '../../scalars/integer.ts';
import { parseLabel } from '../../scalars/key-value.ts';
import { editResources } from '../edit.ts';
import type { ListSetting } from './list-setting.ts';

/** `gpu=2`: user-defined resources that tasks reserve. */
const genericMax = 1_000_000;

function parseGeneric(flag: string, text: string): readonly [string, number] {
  const [kind, count] = parseLabel(flag, text);
  return [kind, parseInteger(`${flag} ${kind}`, count, 1, genericMax)];
}

export const genericResourceList: ListSetting = {
  name: 'generic-resource',
  add: (spec, texts, flag) =>
    editResources(spec, 'reservations', (part) => ({
      ...part,
      generic: {
        ...part.generic,
        ...Object.fromEntries(texts.map((text) => parseGeneric(flag, text))),
      },
    })),
  keys: (spec) => Object.keys(spec.task?.resources?.reservations?.generic ?? {}),
  remove: (spec, texts) =>
    editResources(spec, 'reservations', (part) => ({
      ...part,
      generic: Object.fromEntries(
        Object.entries(part.generic).filter(([kind]) => !texts.includes(kind)),
      ),
    })),
};
