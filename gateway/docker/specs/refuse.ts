import { HttpError } from '../../errors.ts';
import { isZero } from '../http/schema.ts';

export class RefusedField extends HttpError {
  /** What to leave out, such as `TaskTemplate.ContainerSpec.Hosts`. It has no indexes of lists. */
  readonly path: string;

  constructor(path: string, message: string) {
    super(400, 'INVALID_ARGUMENT', message);
    this.path = path;
  }
}

export const unsupportedField = (field: string, instead: string, path = field): HttpError =>
  new RefusedField(path, `Tessera does not support ${field}: ${instead}`);

export const invalidField = (field: string, problem: string): HttpError =>
  new RefusedField(field, `invalid value for ${field}: ${problem}`);

/** Refuses a field unless it has its zero value. */
export function refuse(field: string, value: unknown, instead: string, path = field): void {
  if (!isZero(value)) throw unsupportedField(field, instead, path);
}
