/** Reads the imported files as a deployment would, to tell what it would refuse or warn about. */
import { UsageError, UsageErrors } from '#lib';
import { checkStack } from '#spec/compose/check-stack';
import type { DeployedProxies } from '#spec/compose/convert/context';
import { convertProject } from '#spec/compose/convert/stack-spec';
import { projectText, readProject } from '#spec/compose/index';
import type { LocalFile } from '#spec/compose/local-file';
import { isOwnProxy } from '#spec/compose/traefik/convert';
import { hasRouters } from '#spec/compose/traefik/labels';
import type { ImportedStack } from './stacks.ts';

export interface CheckedStack extends ImportedStack {
  /** Of compose.yaml. */
  readonly text: string;
  readonly errors: readonly string[];
  readonly warnings: readonly string[];
  /** A service that runs Traefik, or publishes port 80 or 443. */
  readonly proxy: string | undefined;
}

/** Stands in for the values of secrets. */
const placeholder = Uint8Array.of(0x78);

async function check(stack: ImportedStack, proxies?: DeployedProxies): Promise<CheckedStack> {
  const { name } = stack.project;
  const text = projectText(stack.project, 'yaml');
  const file = `/${name}/compose.yaml`;
  const warnings: string[] = [];
  let proxy: string | undefined;
  const readFile = async (path: string): Promise<LocalFile> => ({
    kind: 'file',
    data: stack.files.get(path.slice(name.length + 2)) ?? placeholder,
    isExecutable: false,
  });
  try {
    const read = await readProject(
      { files: [file], folder: '/', env: {}, envFiles: [], profiles: [], name },
      { read: async (path) => (path === file ? text : undefined) },
    );
    const warn = (message: string): void => void warnings.push(message);
    const converted = await convertProject(read, { readFile, warn, proxies });
    warnings.push(...read.warnings, ...converted.warnings.map(read.withLocation));
    proxy = converted.spec.services.find(isOwnProxy)?.name;
    try {
      checkStack(read.project, converted.spec);
    } catch (error) {
      throw error instanceof UsageError ? read.errorWithLocation(error) : error;
    }
    return { ...stack, text, errors: [], warnings, proxy };
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    const errors = error instanceof UsageErrors ? error.lines : [error.message];
    return { ...stack, text, errors, warnings, proxy };
  }
}

/** In the order of deployment. A proxy comes early: without it, Traefik's labels in other stacks would become routes. */
export async function checkStacks(
  stacks: readonly ImportedStack[],
): Promise<readonly CheckedStack[]> {
  const checked = await Promise.all(stacks.map((stack) => check(stack)));
  const ownProxy = checked.find(({ proxy }) => proxy !== undefined)?.proxy;
  const rank = ({ project, proxy }: CheckedStack): number =>
    Object.keys(project.services).length === 0 ? 0 : proxy === undefined ? 2 : 1;
  const proxies = { supportsRoutes: true, ownProxy, earlierLabels: undefined };
  return Promise.all(
    checked
      .toSorted((a, b) => rank(a) - rank(b))
      .map(async (stack) =>
        ownProxy !== undefined && hasRouters(stack.project) ? check(stack, proxies) : stack,
      ),
  );
}
