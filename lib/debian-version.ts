/** Compares Debian package versions: negative if `a` is older. Like dpkg, but without epochs and revisions. */
export function compareDebianVersions(a: string, b: string): number {
  const [left, right] = [partsOf(a), partsOf(b)];
  for (let i = 0; i < Math.max(left.length, right.length); i++) {
    const [x = '', y = ''] = [left[i], right[i]];
    const order = i % 2 === 0 ? compareStrings(x, y) : Number(x) - Number(y);
    if (order !== 0) return order;
  }
  return 0;
}

/** Alternating strings and numbers, starting with a string, which may be empty. */
const partsOf = (version: string): readonly string[] => version.split(/(\d+)/);

/** '~' sorts before the end of the string, and letters before all other characters. */
function compareStrings(a: string, b: string): number {
  const weight = (char: string | undefined): number => {
    if (char === undefined) return 0;
    if (char === '~') return -1;
    return (char.codePointAt(0) ?? 0) + (/[A-Za-z]/.test(char) ? 0 : 256);
  };
  for (let i = 0; i < Math.max(a.length, b.length); i++) {
    const order = weight(a[i]) - weight(b[i]);
    if (order !== 0) return order;
  }
  return 0;
}
