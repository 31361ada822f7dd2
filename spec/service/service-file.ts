/** Parses service files: YAML with the fields of settings/. */
import type { YamlValue } from '../yaml/yaml-value.ts';
import { composeNames, describedImage, serviceFields, containerFields } from './file-fields.ts';
import type { DescribedImage } from './file-fields.ts';
import { ContainerSpec } from '#proto';
import { textOf } from './settings/settings.ts';
import type { Sources } from './create-spec.ts';
import { containerOf } from './edit.ts';
import { createSpec } from './create-spec.ts';

/** Init containers and sidecars, which only service files can describe. */
export interface DescribedContainer extends DescribedImage {
  readonly image: string;
  readonly isSidecar: boolean;
}

/** In the order in which they start: sidecars first, so that init containers can use them. */
const extraContainers = { sidecars: true, 'init-containers': false } as const;

function containersFromYaml(fields: ReadonlyMap<string, YamlValue>): readonly DescribedContainer[] {
  return Object.entries(extraContainers).flatMap(([name, isSidecar]) =>
    (fields.get(name)?.items() ?? []).map((item) => {
      const described = describedImage(item.fields(containerFields, composeNames));
      if (described.image === undefined) throw item.fail('add the field image');
      return { ...described, image: described.image, isSidecar };
    }),
  );
}

export function extraContainer(
  { image, args, flags, isSidecar }: DescribedContainer,
  sources: Sources,
): ContainerSpec {
  const { name: _, ...own } = flags;
  const spec = createSpec(image, args, own, sources);
  const [name, resources] = [textOf(flags, 'name') ?? '', spec.task?.resources];
  return ContainerSpec.create({ ...containerOf(spec), name, isSidecar, resources });
}

export interface DescribedService extends DescribedImage {
  readonly containers: readonly DescribedContainer[];
}

const known = [...serviceFields, ...Object.keys(extraContainers)];

export function serviceFromYaml(described: YamlValue): DescribedService {
  const fields = described.fields(known, composeNames);
  const own = [...fields].filter(([name]) => !Object.hasOwn(extraContainers, name));
  return { ...describedImage(new Map(own)), containers: containersFromYaml(fields) };
}
