/** Converts the objects that run pods, and those that pods use. */
import type { Context, ConvertedWorkloads, Workload } from '../context.ts';
import type { Field } from '../read/field.ts';
import { selectorOf } from '../selector.ts';
import { Claims } from '../storage/claims.ts';
import { DataObjects } from '../storage/data.ts';
import { withAutoscaler } from './autoscalers.ts';
import { withBudget } from './budgets.ts';
import { outlineOf, workloadKinds, workloadOf } from './workload.ts';

type Change = (
  context: Context,
  workloads: readonly Workload[],
  spec: Field,
) => readonly Workload[];

const autoscaled: Change = (context, workloads, spec) => {
  const reference = spec.get('scaleTargetRef');
  const [kind, name] = [reference.get('kind').required(), reference.get('name').required()];
  const target = context.find(kind, name);
  if (target === undefined || !workloadKinds.includes(kind))
    throw reference.problem(
      `the manifests have no workload ${kind}/${name}: add it, or remove the autoscaler`,
    );
  if (!workloads.some(({ object }) => object === target)) spec.ignore();
  return workloads.map((one) =>
    one.object === target
      ? {
          ...one,
          service: withAutoscaler(one.service, spec),
          sources: { ...one.sources, autoscaler: spec },
        }
      : one,
  );
};

const budgeted: Change = (_, workloads, spec) => {
  const selector = spec.get('selector');
  const matches = selectorOf(selector);
  const selected = workloads
    .filter(({ podLabels, service }) => selector.isSet && matches(podLabels) && !service.job)
    .map(({ service }) => service);
  // It has no effect in Kubernetes either.
  if (selected.length === 0) spec.ignore();
  return workloads.map((one) =>
    selected.includes(one.service)
      ? {
          ...one,
          service: withBudget(one.service, spec, selected),
          sources: { budget: spec, ...one.sources },
        }
      : one,
  );
};

export function convertWorkloads(context: Context): ConvertedWorkloads {
  const [data, claims] = [new DataObjects(context), new Claims(context)];
  const outlines = context
    .all(...workloadKinds)
    .flatMap((object) => context.attempt(object, () => outlineOf(context, object, claims)) ?? []);
  const shared = { context, data, claims, allLabels: outlines.map(({ labels }) => labels) };
  let workloads: readonly Workload[] = outlines.flatMap(
    (outline) => context.attempt(outline.object, () => workloadOf(outline, shared)) ?? [],
  );
  // A budget depends on the fewest replicas that an autoscaler allows.
  const changes = { HorizontalPodAutoscaler: autoscaled, PodDisruptionBudget: budgeted };
  for (const [kind, change] of Object.entries(changes))
    for (const object of context.all(kind)) {
      const before = workloads;
      workloads =
        context.attempt(object, () => change(context, before, object.root.get('spec'))) ?? before;
    }
  claims.noteUnbound();
  return { workloads, secrets: data.made.secret, configs: data.made.config, volumes: claims.made };
}
