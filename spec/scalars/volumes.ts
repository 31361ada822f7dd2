/** A mount in Docker's short form, for Compose files and Docker's API: `[SOURCE:]TARGET[:OPTIONS]`. */
import { UsageError } from '#lib';

export interface VolumeForm {
  readonly type: 'bind' | 'volume';
  /** A path or the name of a volume; undefined for an anonymous volume. */
  readonly source: string | undefined;
  readonly target: string;
  readonly readOnly: boolean;
  /** Whether it says `rw`. */
  readonly isWritable: boolean;
  readonly noCopy: boolean;
  readonly propagation: string | undefined;
  readonly selinux: 'z' | 'Z' | undefined;
  /** All of them, as written. */
  readonly options: readonly string[];
  /** Unrecognised options, which are ignored with a warning. */
  readonly unknownOptions: readonly string[];
}

const propagations: readonly string[] = [
  'private',
  'rprivate',
  'shared',
  'rshared',
  'slave',
  'rslave',
];

/** Whether the source of a volume is a path on the host, and not a name. */
const isHostPath = (source: string): boolean => /^(?:[./~\\]|[a-zA-Z]:[\\/])/.test(source);

/** Splits at colons, but not after the letter of a Windows drive, as in `C:\data:/data` and `c:/data:/data`. */
function sections(text: string): readonly string[] {
  const parts = text.split(':');
  const [letter = '', path = '', target = ''] = parts;
  // `v:/data` is a volume named v.
  const isDrive = /^[a-zA-Z]$/.test(letter) && (path.startsWith('\\') || target.startsWith('/'));
  return isDrive ? [`${letter}:${path}`, ...parts.slice(2)] : parts;
}

/** Sections may be empty. Undefined if there are too many. */
export function volumeForm(text: string): VolumeForm | undefined {
  const [source = '', target, options = '', ...rest] = sections(text);
  if (rest.length > 0) return undefined;
  const form = { target: target ?? source, ...optionsOf(options) };
  if (target === undefined) return { type: 'volume', source: undefined, ...form };
  return { type: isHostPath(source) ? 'bind' : 'volume', source, ...form };
}

/** For Compose files, where an empty section is usually a variable that is not set. Throws a usage error without a location. */
export function parseVolume(text: string): VolumeForm {
  const fail = (cause: string): UsageError => new UsageError(`'${text}': ${cause}`);
  if (sections(text).includes(''))
    throw fail('empty section between colons: use SOURCE:TARGET or SOURCE:TARGET:ro');
  const form = volumeForm(text);
  if (form === undefined) throw fail('too many colons: use the long form with source and target');
  return { ...form, target: cleanTarget(form.target) };
}

const cleanTarget = (target: string): string =>
  /^\/+$/.test(target) ? '/' : target.replace(/\/+$/, '');

function optionsOf(text: string): Omit<VolumeForm, 'type' | 'source' | 'target'> {
  const options = text === '' ? [] : text.split(',');
  const known = ['ro', 'rw', 'nocopy', 'z', 'Z', ...propagations];
  return {
    options,
    readOnly: options.includes('ro'),
    isWritable: options.includes('rw'),
    noCopy: options.includes('nocopy'),
    propagation: options.findLast((option) => propagations.includes(option)),
    selinux: options.findLast((option) => option === 'z' || option === 'Z'),
    unknownOptions: options.filter((option) => !known.includes(option)),
  };
}
