import type { NodeUsage } from '@skep/contract';

/** The total usage of several nodes. */
interface TotalUsage {
  readonly nanoCpus: number | undefined;
  readonly memoryBytes: number | undefined;
}

/**
 * Sums the usage of the ready nodes. A value is undefined until all have reported, because a partial sum would be
 * misleading.
 */
export function totalUsage(nodes: readonly NodeUsage[]): TotalUsage {
  const running = nodes.filter(({ state }) => state === 'ready');
  const sum = (valueOf: (usage: NodeUsage['usage']) => number | undefined): number | undefined => {
    const values = running.map(({ usage }) => valueOf(usage)).filter((value) => value !== undefined);
    return values.length === 0 || values.length < running.length
      ? undefined
      : values.reduce((total, value) => total + value, 0);
  };
  const cpus = sum((usage) => usage?.cpusUsed);
  return {
    nanoCpus: cpus === undefined ? undefined : cpus * 1e9,
    memoryBytes: sum((usage) => usage?.memoryUsedBytes),
  };
}

interface Amounts {
  readonly used: number | undefined;
  readonly reserved: number | undefined;
  readonly limit: number | undefined;
}

/**
 * Returns the fill of a container's usage bar and the position of its reservation. The scale is the limit, or else 1.4
 * times the larger of usage and reservation. Without a limit or a reservation there is no scale.
 */
export function usageBar({ used, reserved, limit }: Amounts): {
  readonly share: number | undefined;
  readonly mark: number | undefined;
} {
  const scale = limit ?? (reserved === undefined ? undefined : Math.max(reserved, used ?? 0) * 1.4);
  if (scale === undefined || scale === 0) {
    return { share: undefined, mark: undefined };
  }
  return {
    share: used === undefined ? undefined : used / scale,
    mark: reserved === undefined ? undefined : reserved / scale,
  };
}
