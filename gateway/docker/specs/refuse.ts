import type { HttpError } from '../../errors.ts';
import { badRequest } from '../http/errors.ts';
import { isZero } from '../http/schema.ts';

export const unsupportedField = (field: string, instead: string): HttpError =>
  badRequest(`Tessera does not support ${field}: ${instead}`);

/** Refuses a field unless it has its zero value. */
export function refuse(field: string, value: unknown, instead: string): void {
  if (!isZero(value)) throw unsupportedField(field, instead);
}
