/** What responses show in place of something that the caller's role does not allow it to see (docs/reference/roles.md). */

/** In place of a value. Specs and files that contain it are rejected, so that it is never written back. */
export const redactedText = '<redacted by Tessera>';

/** In place of the name or id of an object in another stack. */
export const hiddenName = '<hidden>';

/** Whether the placeholder is anywhere in a text, or in the texts of a message or a JSON value. Bytes are not searched. */
export function hasRedactedText(value: unknown): boolean {
  if (typeof value === 'string') return value.includes(redactedText);
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return false;
  const parts: readonly unknown[] = Object.values(value);
  // A command line may have been split into words.
  if (Array.isArray(value) && typeof parts[0] === 'string') return hasRedactedText(parts.join(' '));
  return parts.some(hasRedactedText);
}
