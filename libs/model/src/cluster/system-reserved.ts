export interface CpuAndMemory {
  readonly nanoCpus: number;
  readonly memoryBytes: number;
}

interface NodeCapacity {
  readonly description?: { readonly resources: CpuAndMemory } | undefined;
}

/** Sized for a manager, so that a promotion never overcommits a node. */
export const DEFAULT_SYSTEM_RESERVED: CpuAndMemory = { nanoCpus: 250_000_000, memoryBytes: 512 * 1024 ** 2 };
export const NO_SYSTEM_RESERVED: CpuAndMemory = { nanoCpus: 0, memoryBytes: 0 };

/** Keeps small hosts usable. */
const CAPACITY_SHARE_MAX = 0.25;

/** Returns the part of a node's capacity that the scheduler keeps free for Skep's processes. */
export function systemReservedOn(
  node: NodeCapacity,
  setting: CpuAndMemory = NO_SYSTEM_RESERVED,
): CpuAndMemory {
  const capped = (key: keyof CpuAndMemory): number =>
    Math.min(setting[key], Math.floor((node.description?.resources[key] ?? 0) * CAPACITY_SHARE_MAX));
  return { nanoCpus: capped('nanoCpus'), memoryBytes: capped('memoryBytes') };
}

/** Returns the part of a node's capacity that tasks can reserve. */
export function allocatableOn(node: NodeCapacity, setting: CpuAndMemory | undefined): CpuAndMemory {
  const { nanoCpus = 0, memoryBytes = 0 } = node.description?.resources ?? {};
  const reserved = systemReservedOn(node, setting);
  return { nanoCpus: nanoCpus - reserved.nanoCpus, memoryBytes: memoryBytes - reserved.memoryBytes };
}
