/** Compose projects in normal form, and what they convert to. */
import type { ServiceSpec } from '#proto';
import { stackSpecOf } from '#spec/compose/convert/stack-spec';
import type { ConvertedStack } from '#spec/compose/convert/stack-spec';
import type { LocalFile } from '#spec/compose/local-file';
import type { ComposeProject, ComposeService } from '#spec/compose/model';

export const folder = '/home/app/shop';
export const isLocal = (path: string): boolean => path.startsWith(`${folder}/`);

export const started = { condition: 'service_started', required: true } as const;

export function aService(init: Partial<ComposeService> = {}): ComposeService {
  return { image: 'app:1', command: null, entrypoint: null, networks: { default: null }, ...init };
}

export function aProject(
  services: ComposeProject['services'],
  init: Partial<ComposeProject> = {},
): ComposeProject {
  return {
    name: 'shop',
    services,
    networks: { default: { name: 'shop_default', ipam: {} } },
    ...init,
  };
}

export function convert(
  project: ComposeProject,
  files: Readonly<Record<string, LocalFile>> = {},
  env: Readonly<Record<string, string>> = {},
): ConvertedStack {
  return stackSpecOf(project, {
    files: new Map(Object.entries(files)),
    env: new Map(Object.entries(env)),
    isLocal,
  });
}

/** The only service. */
export function one(
  init: Partial<ComposeService>,
  project: Partial<ComposeProject> = {},
): ServiceSpec {
  const [service] = convert(aProject({ web: aService(init) }, project)).spec.services;
  if (service === undefined) throw new Error('no service');
  return service;
}
