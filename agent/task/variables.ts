/** Puts secrets and configs into a container's environment, and expands `$(NAME)`. Pure. No error quotes a value. */
import { ClusterError } from '#lib';
import type { ContainerSpec, UsedPayload } from '#proto';

/** Linux's limit for one variable, with its name. */
const variableBytesMax = 131_072;
/** Linux allows a quarter of the stack, usually 2 MiB, for arguments and environment together. */
const insertedLengthMax = 1_048_576;

/** INVALID_SPEC for data that a variable cannot hold. */
export function variableValue({ kind, reference }: UsedPayload, data: Uint8Array): string {
  const text = Buffer.from(data).toString();
  const problem =
    reference.env.length + data.length + 2 > variableBytesMax
      ? `is larger than ${variableBytesMax} bytes`
      : data.includes(0) || !Buffer.from(text).equals(data)
        ? 'is not text'
        : undefined;
  if (problem === undefined) return text;
  throw new ClusterError(
    'INVALID_SPEC',
    `${kind} ${reference.name} ${problem}, so it cannot be the variable ${reference.env}: mount it as a file`,
  );
}

/** `values`: those of its secrets and configs, by variable. INVALID_SPEC if the expansion is too long. */
export function withVariables(
  spec: ContainerSpec,
  values: ReadonlyMap<string, string>,
): ContainerSpec {
  const given = [...values].map(([name, value]) => `${name}=${value}`);
  if (!spec.expandsVariables) return { ...spec, env: [...given, ...spec.env] };
  const known = new Map(values);
  let insertedLength = 0;
  const replacement = (whole: string, name: string | undefined): string => {
    const value = name === undefined ? '$' : (known.get(name) ?? whole);
    insertedLength += value.length;
    if (insertedLength <= insertedLengthMax) return value;
    throw new ClusterError(
      'INVALID_SPEC',
      `the expanded variables exceed ${insertedLengthMax} characters: pass large values in files`,
    );
  };
  const expand = (text: string): string => {
    // Beyond it, the pattern would search to the end from every `$(`.
    const end = text.lastIndexOf(')') + 1;
    const closed = text.slice(0, end).replace(/\$(?:\$|\(([^)]*)\))/g, replacement);
    return closed + text.slice(end).replaceAll('$$', '$');
  };
  const env = spec.env.map((entry) => {
    const [name = ''] = entry.split('=', 1);
    const value = expand(entry.slice(name.length + 1));
    known.set(name, value);
    return `${name}=${value}`;
  });
  const [command, args] = [spec.command.map(expand), spec.args.map(expand)];
  return { ...spec, env: [...given, ...env], command, args };
}
