import type { PlanContext } from './sim-failure.ts';

/** All simulations by name, loaded on demand. */
export const worlds: Readonly<Record<string, () => Promise<PlanContext>>> = {
  raft: async () => (await import('./raft-world.ts')).raftWorld,
  cluster: async () => (await import('./cluster-world.ts')).clusterWorld,
  stacks: async () => (await import('./cluster-world.ts')).stacksWorld,
  volumes: async () => (await import('./volumes-world.ts')).volumesWorld,
  mirrors: async () => (await import('./mirrors-world.ts')).mirrorsWorld,
  control: async () => (await import('./control-world.ts')).controlWorld,
  'mixed-control': async () => (await import('./control-world.ts')).mixedControlWorld(),
  'mixed-cluster': async () => (await import('./cluster-world.ts')).mixedClusterWorld(),
};
