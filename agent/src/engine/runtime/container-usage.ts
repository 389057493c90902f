import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { defined } from '@skep/kernel';
import type { TaskMetrics } from '@skep/wire';

import { cgroupDirectory, type CgroupHost } from './cgroup-host.ts';
import { sumTraffic } from './interface-traffic.ts';

const NANOS_PER_SECOND = 1e9;
const MICROS_PER_SECOND = 1e6;

/** Reads a cgroup file by controller (v1 name) and file name. Returns undefined if it is unavailable. */
export type ReadCounter = (controller: string, name: string) => string | undefined;

/**
 * Reads the counters for usage monitoring. This runs periodically for every task, so it reads as few files as possible.
 * The reads are synchronous, because the thread pool would cost ten times as much.
 */
export function readUsage(
  host: CgroupHost,
  cgroupsPath: string,
  /** A process in the network namespace to measure. Undefined for a container on the host network. */
  pid: number | undefined,
): TaskMetrics {
  const read: ReadCounter = (controller, name) => {
    const directory = cgroupDirectory(host, controller, cgroupsPath);
    return directory === undefined ? undefined : readOptional(join(directory, name));
  };
  const metrics = host.version === 2 ? usageOfVersion2(read) : usageOfVersion1(read);
  const interfaces = pid === undefined ? undefined : readOptional(`/proc/${String(pid)}/net/dev`);
  return { ...metrics, ...sumTraffic(interfaces ?? '', (name) => name !== 'lo') };
}

/** Reads the number of OOM kills from a `memory.events` file; undefined if the file is missing. */
export function readOomKills(path: string): number | undefined {
  return counter(readOptional(path), 'oom_kill');
}

export function usageOfVersion2(read: ReadCounter): TaskMetrics {
  const cpu = read('cpu', 'cpu.stat');
  const memory = read('memory', 'memory.stat');
  const io = read('io', 'io.stat');
  return defined({
    cpuSecondsTotal: scaled(counter(cpu, 'usage_usec'), MICROS_PER_SECOND),
    throttledSecondsTotal: scaled(counter(cpu, 'throttled_usec'), MICROS_PER_SECOND),
    memoryBytes: withoutCache(
      parseNumber(read('memory', 'memory.current')),
      counter(memory, 'inactive_file'),
    ),
    activeCacheBytes: counter(memory, 'active_file'),
    readBytesTotal: sum(io, /\brbytes=(\d+)/g),
    writtenBytesTotal: sum(io, /\bwbytes=(\d+)/g),
    pids: parseNumber(read('pids', 'pids.current')),
    oomKillsTotal: counter(read('memory', 'memory.events'), 'oom_kill'),
  });
}

export function usageOfVersion1(read: ReadCounter): TaskMetrics {
  const memory = read('memory', 'memory.stat');
  const io = read('blkio', 'blkio.throttle.io_service_bytes_recursive');
  return defined({
    cpuSecondsTotal: scaled(parseNumber(read('cpuacct', 'cpuacct.usage')), NANOS_PER_SECOND),
    throttledSecondsTotal: scaled(counter(read('cpu', 'cpu.stat'), 'throttled_time'), NANOS_PER_SECOND),
    memoryBytes: withoutCache(
      parseNumber(read('memory', 'memory.usage_in_bytes')),
      counter(memory, 'total_inactive_file'),
    ),
    activeCacheBytes: counter(memory, 'total_active_file'),
    readBytesTotal: sum(io, / Read (\d+)$/gm),
    writtenBytesTotal: sum(io, / Write (\d+)$/gm),
    pids: parseNumber(read('pids', 'pids.current')),
    oomKillsTotal: counter(read('memory', 'memory.oom_control'), 'oom_kill'),
  });
}

/** The cache is read after the usage, so it may be larger. */
function withoutCache(usage: number | undefined, cache: number | undefined): number | undefined {
  return usage === undefined ? undefined : Math.max(0, usage - (cache ?? 0));
}

function scaled(value: number | undefined, divisor: number): number | undefined {
  return value === undefined ? undefined : value / divisor;
}

function parseNumber(text: string | undefined): number | undefined {
  return text === undefined || text.trim() === '' ? undefined : Number(text);
}

/** Returns the value of the line `name value`. */
function counter(text: string | undefined, name: string): number | undefined {
  const start = text?.startsWith(`${name} `) === true ? 0 : (text?.indexOf(`\n${name} `) ?? -1);
  return start < 0 ? undefined : Number.parseInt(text?.slice(text.indexOf(' ', start) + 1) ?? '', 10);
}

/** The file is empty if the container has done no block I/O. */
function sum(text: string | undefined, pattern: RegExp): number | undefined {
  return text === undefined
    ? undefined
    : [...text.matchAll(pattern)].reduce((total, [, bytes]) => total + Number(bytes), 0);
}

function readOptional(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    // The container has exited, or the host lacks this counter.
    return undefined;
  }
}
