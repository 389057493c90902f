import type { NodeUsage } from '@skep/contract';

/** What nodes use together. */
interface Used {
  readonly nanoCpus: number | undefined;
  readonly memoryBytes: number | undefined;
}

/** Undefined while a node that runs has yet to tell: half a sum would look like a cluster at rest. */
export function usedOfAll(nodes: readonly NodeUsage[]): Used {
  const running = nodes.filter(({ state }) => state === 'ready');
  const sum = (valueOf: (use: NodeUsage['usage']) => number | undefined): number | undefined => {
    const values = running.map(({ usage }) => valueOf(usage)).filter((value) => value !== undefined);
    return values.length === 0 || values.length < running.length
      ? undefined
      : values.reduce((total, value) => total + value, 0);
  };
  const cpus = sum((use) => use?.cpusUsed);
  return {
    nanoCpus: cpus === undefined ? undefined : cpus * 1e9,
    memoryBytes: sum((use) => use?.memoryUsedBytes),
  };
}

interface Amounts {
  readonly used: number | undefined;
  readonly reserved: number | undefined;
  readonly limit: number | undefined;
}

/**
 * How long the bar of a container is, and where its reservation ends. Without a limit the bar goes a little beyond the larger
 * of the two; without either there is nothing to measure by.
 */
export function barOf({ used, reserved, limit }: Amounts): {
  readonly share: number | undefined;
  readonly mark: number | undefined;
} {
  const whole = limit ?? (reserved === undefined ? undefined : Math.max(reserved, used ?? 0) * 1.4);
  if (whole === undefined || whole === 0) {
    return { share: undefined, mark: undefined };
  }
  return {
    share: used === undefined ? undefined : used / whole,
    mark: reserved === undefined ? undefined : reserved / whole,
  };
}
