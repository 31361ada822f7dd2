/** Finds the value of a chart that turns a template off. */

export const isSwitch = (path: string): boolean =>
  /(?:^|\.)(?:create|install|enable)\w*$|Enabled?$/.test(path);

/** `rbac.create` in `if and .Values.rbac.create (or ...)`: the values that the condition cannot do without. */
function requiredValues(condition: string): readonly string[] {
  let text = condition.replaceAll(/\(\s*(\$?\.Values[\w.]+)\s*\)/g, '$1');
  if (!/^(?:and\s|\S+$)/.test(text)) return [];
  for (let before = ''; before !== text; )
    [before, text] = [text, text.replaceAll(/\([^()]*\)/g, '')];
  return [...text.matchAll(/\.Values\.([\w.]+)/g)].map(([, path = '']) => path).filter(isSwitch);
}

/**
 * As in `rbac.create=false`: a value that is a condition of every object in the template. `path` is the template's, as in
 * `shop/charts/redis/templates/role.yaml`. Failing that, `condition`, with which the parent turns the whole chart off.
 */
export function chartSwitch(path: string, source: string, condition = ''): string | undefined {
  const open: (readonly string[])[] = [];
  let common: readonly string[] | undefined;
  const tokens = /\{\{-?\s*(if|else|end|range|with|define|block)\b([^}]*?)-?\}\}|^kind:/gm;
  for (const [, word, test = ''] of source.matchAll(tokens)) {
    if (word === 'end' || word === 'else') open.pop();
    if (word === undefined)
      common = (common ?? open.flat()).filter((one) => open.flat().includes(one));
    else if (word !== 'end') open.push(word === 'if' ? requiredValues(test.trim()) : []);
  }
  // The narrowest one, rather than the one for the whole component.
  const value = common?.findLast((one) => /rbac/i.test(one)) ?? common?.at(-1);
  const charts = [...path.matchAll(/(?:^|\/)charts\/([^/]+)/g)].map(([, name]) => `${name}.`);
  if (value !== undefined)
    return `${value.startsWith('global.') ? '' : charts.join('')}${value}=false`;
  return condition === '' ? undefined : `${charts.slice(0, -1).join('')}${condition}=false`;
}
