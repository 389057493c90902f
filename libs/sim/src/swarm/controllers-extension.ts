import type { Prng } from '@skep/kernel';

import type { ControllersPlant } from '../core/plants.ts';
import type { SwarmWorld } from './swarm-world.ts';
import type { WorldExtension } from './world-extension.ts';

export interface ExtensionContext {
  readonly world: SwarmWorld;
  /** A random stream that no other extension uses. */
  readonly random: Prng;
  readonly plant: ControllersPlant | undefined;
}

/** One feature in the controllers world: its duties, workload and checkers. It outlives the crashes of all managers. */
export interface ControllersExtension extends Omit<WorldExtension, 'scenario' | 'nextCommand' | 'loopTx'> {
  /** Returns counters that prove that a run exercised the feature. Their names must be unique among the extensions. */
  figures(): Readonly<Record<string, number>>;
}
