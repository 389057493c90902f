import type { LeasePorts } from '@skep/controlplane/parts';

import type { Plant } from '../core/plants.ts';

export function plantedLeasePorts(_plant: Plant | undefined, ports: LeasePorts): LeasePorts {
  return ports;
}
