import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { onlineCpuCount } from '../../../process/cpu-count.ts';
import type { CgroupHost } from '../../runtime/cgroup-host.ts';
import type { HostLimits } from './limit-checks.ts';

const CPUS_ONLINE = '/sys/devices/system/cpu/online';
const MEMORY_NODES_ONLINE = '/sys/devices/system/node/online';

const cache = new WeakMap<CgroupHost, HostLimits>();

/** Detects the CPUs, memory nodes and limits that the host supports. They do not change, so the result is cached. */
export function observeHostLimits(cgroups: CgroupHost): HostLimits {
  const limits = cache.get(cgroups) ?? {
    cpuCount: onlineCpuCount(),
    cpusOnline: readList(CPUS_ONLINE),
    memoryNodesOnline: readList(MEMORY_NODES_ONLINE),
    canWeighBlockIo: canWeighBlockIo(cgroups),
  };
  cache.set(cgroups, limits);
  return limits;
}

function readList(path: string): string {
  return existsSync(path) ? readFileSync(path, 'utf8').trim() : '0';
}

/**
 * Whether the kernel supports block I/O weights. The root of a v2 hierarchy has no weight file, and its children have
 * one only once the io controller is enabled for them. Until then, `io.cost.qos` in the root indicates support.
 */
export function canWeighBlockIo({ version, hierarchies }: CgroupHost): boolean {
  if (version === 1) {
    const blkio = hierarchies['blkio'];
    return blkio !== undefined && existsSync(join(blkio, 'blkio.weight'));
  }
  const root = hierarchies['unified'] ?? '';
  const below = ['system.slice', 'init.scope', 'user.slice'].flatMap((group) =>
    ['io.weight', 'io.bfq.weight'].map((name) => join(group, name)),
  );
  return ['io.cost.qos', ...below].some((file) => existsSync(join(root, file)));
}
