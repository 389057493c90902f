import { existsSync, type StatsFs } from 'node:fs';
import { readFile, statfs } from 'node:fs/promises';

import { defined } from '@skep/kernel';
import type { HostMetrics } from '@skep/wire';

import { sumTraffic } from './interface-traffic.ts';

/** USER_HZ is 100 on every Linux platform that Node supports. */
const TICKS_PER_SECOND = 100;
const BYTES_PER_KIB = 1024;

/** The raw content of the host's /proc files. */
export interface ProcFiles {
  /** `/proc/stat`, `meminfo`, `loadavg`, `net/dev`. */
  readonly stat: string;
  readonly memory: string;
  readonly load: string;
  readonly interfaces: string;
  /** `/proc/net/route`. */
  readonly routes: string;
}

/** Measures this host and the file system that holds `dataRoot`. */
export async function measureHost(dataRoot: string): Promise<HostMetrics> {
  const read = (name: string): Promise<string> => readFile(`/proc/${name}`, 'utf8').catch(() => '');
  const [stat, memory, load, interfaces, routes, disk] = await Promise.all([
    read('stat'),
    read('meminfo'),
    read('loadavg'),
    read('self/net/dev'),
    read('self/net/route'),
    statfs(dataRoot).catch(() => undefined),
  ]);
  const files = { stat, memory, load, interfaces, routes };
  return {
    atSeconds: performance.now() / 1000,
    ...parseHostMetrics(files, (name) => existsSync(`/sys/class/net/${name}/device`)),
    ...(disk === undefined ? {} : diskMetrics(disk)),
  };
}

/** @param isDevice Whether an interface is a physical device, as opposed to a bridge or tunnel. */
export function parseHostMetrics(files: ProcFiles, isDevice: (name: string) => boolean): HostMetrics {
  const [, user = 0, nice = 0, system = 0, , , irq = 0, softirq = 0, steal] = (
    /^cpu +(.*)$/m.exec(files.stat)?.[0].split(/ +/) ?? []
  ).map(Number);
  const [load1, load5, load15] = files.load.split(' ').map(Number);
  const hasCpuTimes = steal !== undefined;
  return defined({
    // Guest time is included in user. Steal time is not this host's usage.
    cpuSecondsTotal: hasCpuTimes ? (user + nice + system + irq + softirq) / TICKS_PER_SECOND : undefined,
    cpus: hasCpuTimes ? [...files.stat.matchAll(/^cpu\d+ /gm)].length : undefined,
    ...(load15 === undefined ? {} : { load1, load5, load15 }),
    memoryBytes: memoryField(files.memory, 'MemTotal'),
    memoryFreeBytes: memoryField(files.memory, 'MemAvailable'),
    ...traffic(files, isDevice),
  });
}

function diskMetrics(disk: StatsFs): HostMetrics {
  return {
    diskBytes: disk.blocks * disk.bsize,
    diskFreeBytes: disk.bavail * disk.bsize,
    // Some filesystems, such as btrfs, have no fixed number of inodes.
    ...(disk.files > 0 ? { files: disk.files, filesFree: disk.ffree } : {}),
  };
}

function memoryField(text: string, name: string): number | undefined {
  const found = new RegExp(`^${name}: +(\\d+) kB$`, 'm').exec(text)?.[1];
  return found === undefined ? undefined : Number(found) * BYTES_PER_KIB;
}

/**
 * Sums the traffic of physical devices, so that a packet is not counted again on each bridge and tunnel. A host without
 * any, such as a container, reports the interface of its default route.
 */
function traffic({ interfaces, routes }: ProcFiles, isDevice: (name: string) => boolean): HostMetrics {
  const defaultInterfaces = new Set([...routes.matchAll(/^(\S+)\s+0{8}\s/gm)].map(([, name]) => name));
  return (
    sumTraffic(interfaces, isDevice) ?? sumTraffic(interfaces, (name) => defaultInterfaces.has(name)) ?? {}
  );
}
