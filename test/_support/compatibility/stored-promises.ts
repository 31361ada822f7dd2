/**
 * Everything that can be in the store or its log, each with the cluster version that introduced it: managers that
 * support only older versions must not receive it.
 */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { StoreEntry } from '#proto';
import type { MessageCodec } from '#proto';
import { partName } from '#manager/store/newer-fields';
import {
  awaitedVersions,
  copiedParts,
  neededVersions,
  repeatedParts,
  storeVersion,
} from '#manager/store/stored-versions';

const file = join(import.meta.dirname, '../../compatibility/stored.txt');

/**
 * Each part with the lowest cluster version at which it can be written. `Infinity`: older managers may lose it.
 */
export function storedParts(): ReadonlyMap<string, number> {
  const parts = new Map<string, number>();
  const add = (part: string, least: number): boolean => {
    const known = parts.get(part);
    if (known !== undefined && known <= least) return false;
    parts.set(part, least);
    return true;
  };
  const visit = (codec: MessageCodec<never>, least: number): void => {
    for (const field of codec.fields) {
      const part = partName(codec, field.name);
      const own = repeatedParts.has(part)
        ? Infinity
        : (neededVersions[part] ?? awaitedVersions[part]);
      const whole = Math.max(least, own ?? 0);
      const isNew = add(part, whole);
      for (const name of Object.values(field.names ?? {}))
        add(`${part}=${name}`, Math.max(whole, neededVersions[`${part}=${name}`] ?? 0));
      const message = field.message?.();
      if (message !== undefined && isNew && !copiedParts.has(part)) visit(message, whole);
    }
  };
  visit(StoreEntry as MessageCodec<never>, 0);
  return parts;
}

/** The cluster version that introduced each part, as listed. */
export function listedVersions(): ReadonlyMap<string, number> {
  const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n') : [];
  return new Map(
    lines.flatMap((line) => {
      const [part = '', version = ''] = line.split(' ');
      return part === '' ? [] : [[part, Number(version)] as const];
    }),
  );
}

export function readStoredPromises(): readonly string[] {
  const listed = listedVersions();
  return [...storedParts().keys()].map((part) => `${part} ${listed.get(part) ?? storeVersion}`);
}
