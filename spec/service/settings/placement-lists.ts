/** Lists for the placement of tasks. */
import { affinityId, affinityOf, parseAffinity } from '../../placement/affinity.ts';
import { parseSpread, rulesOf, spreadId } from '../../placement/affinity.ts';
import {
  nodeAffinityOf,
  nodeRuleId,
  nodeRulesOf,
  parseNodeAffinity,
} from '../../placement/node-affinity.ts';
import {
  affinityText,
  nodeRuleText,
  spreadText,
  tolerationText,
} from '../../placement/placement-text.ts';
import { parseToleration, tolerationId } from '../../placement/taint.ts';
import type { ListSetting } from './list-setting.ts';
import { itemList } from './list-setting.ts';

/** -rm takes a rule as -add does, and removes the one with the same id. `key` is the inverse of `parse`. */
function rules<T>(
  parse: (flag: string, text: string) => T,
  id: (rule: T) => string,
  key: (rule: T) => string,
) {
  const named = (flag: string, text: string): ((rule: T) => boolean) => {
    const gone = id(parse(flag, text));
    return (rule) => id(rule) === gone;
  };
  return { parse, id, key, named };
}

const nodeRules = rules(parseNodeAffinity, nodeRuleId, nodeRuleText);
const taskRules = rules(parseAffinity, affinityId, affinityText);

export const placementLists: readonly ListSetting[] = [
  itemList('node-affinity', { ...nodeRules, read: nodeRulesOf, write: nodeAffinityOf }),
  itemList('toleration', rules(parseToleration, tolerationId, tolerationText)),
  itemList('affinity', { ...taskRules, read: rulesOf, write: affinityOf }),
  itemList('anti-affinity', { ...taskRules, read: rulesOf, write: affinityOf }),
  itemList('spread', rules(parseSpread, spreadId, spreadText)),
];
