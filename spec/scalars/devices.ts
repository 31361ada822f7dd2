/** A device in Docker's short form, for flags and Compose files: `SOURCE[:TARGET[:PERMISSIONS]]`, or the name of a CDI device. */
import { UsageError } from '#lib';
import type { DeviceMapping } from '#proto';

export interface DeviceForm {
  readonly source: string;
  readonly target: string;
  /** A combination of `r`, `w` and `m`. */
  readonly permissions: string;
}

/** As in `nvidia.com/gpu=all`. */
const cdiName = /^[a-zA-Z0-9][\w.-]*\/[a-zA-Z0-9][\w.-]*=[\w.:-]+$/;

export const isCdiDevice = (text: string): boolean => cdiName.test(text);

/** As written: what is left out is empty. `flag` is for its usage errors. */
export function splitDevice(text: string, flag = ''): DeviceMapping {
  const fail = (cause: string) => new UsageError(`${flag} '${text}': ${cause}`.trimStart());
  const [source = '', second = '', third, ...rest] = text.split(':');
  const isSecondAccess = third === undefined && /^[rwm]+$/.test(second);
  const [target, access] = isSecondAccess ? ['', second] : [second, third];
  if (source === '' || rest.length > 0)
    throw fail('use SOURCE:TARGET:PERMISSIONS, e.g. /dev/ttyUSB0:/dev/ttyUSB0:rw');
  if (access !== undefined && !/^[rwm]+$/.test(access))
    throw fail(`unknown permissions '${access}': use a combination of r, w and m`);
  return { source, target, access: access ?? '' };
}

/** With its defaults, as in the normal form of a Compose file. */
export function parseDevice(text: string): DeviceForm {
  if (isCdiDevice(text)) return { source: text, target: text, permissions: 'rwm' };
  const { source, target, access } = splitDevice(text);
  return { source, target: target || source, permissions: access || 'rwm' };
}
