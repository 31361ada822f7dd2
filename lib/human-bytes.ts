/** "1.5GB", "64MB", "512B": powers of 1000, at most four digits, as docker's image list. */
export function humanBytes(bytes: number): string {
  const names = ['B', 'kB', 'MB', 'GB', 'TB', 'PB'];
  let value = bytes;
  let index = 0;
  while (value >= 1000 && index < names.length - 1) {
    value /= 1000;
    index++;
  }
  return `${Number(value.toPrecision(3))}${names[index]}`;
}
