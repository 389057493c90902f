import { fail, ok, type Result } from '@skep/kernel';

import type { ResourceConfig } from '../../api/container-config.ts';

const MIB = 1024 * 1024;
const MEMORY_BYTES_MIN = 6 * MIB;
const NANOS_PER_CPU = 1_000_000_000;
const CPU_MICROS_MIN = 1000;
const CPU_PERIOD_MICROS_MAX = 1_000_000;
const CPU_NUMBER_MAX = 8192;

/** The host's resources, and the limits that its kernel supports. */
export interface HostLimits {
  readonly cpuCount: number;
  /** The online CPUs, such as `0-3`. */
  readonly cpusOnline: string;
  readonly memoryNodesOnline: string;
  readonly canWeighBlockIo: boolean;
}

export interface AcceptedLimits {
  /** Without the limits that the kernel does not support. */
  readonly resources: ResourceConfig;
  readonly warnings: readonly string[];
}

/** Rejects limits that conflict or exceed the host, with Docker's messages. */
export function checkLimits(resources: ResourceConfig, host: HostLimits): Result<AcceptedLimits> {
  const message =
    memoryError(resources) ??
    cpuError(resources, host) ??
    cpusetError(resources, host) ??
    rangeError(resources);
  if (message !== undefined) {
    return fail('invalid_argument', message);
  }
  const warnings: string[] = [];
  let accepted = resources;
  if ((resources.blkioWeight ?? 0) > 0 && !host.canWeighBlockIo) {
    const { blkioWeight: _weight, ...rest } = resources;
    accepted = rest;
    warnings.push(
      'Your kernel does not support Block I/O weight or the cgroup is not mounted. Weight discarded.',
    );
  }
  if (resources.oomKillDisable === true && (resources.memoryBytes ?? 0) === 0) {
    warnings.push(
      'OOM killer is disabled for the container, but no memory limit is set, ' +
        'this can result in the system running out of resources.',
    );
  }
  return ok({ resources: accepted, warnings });
}

/** Rejects an update that conflicts with the current limits. The merged limits are validated separately. */
export function checkUpdate(current: ResourceConfig, update: ResourceConfig): Result<undefined> {
  const before = withZeros(current);
  const requested = withZeros(update);
  const hasQuota = before.cpuQuotaMicros > 0 || before.cpuPeriodMicros > 0;
  const message = firstViolation([
    [
      update.blockIoLimits !== undefined,
      'Device I/O limits cannot be updated: recreate the container with the new limits',
    ],
    [
      before.memorySwapBytes > 0 &&
        update.memorySwapBytes === undefined &&
        requested.memoryBytes > before.memorySwapBytes,
      'Memory limit should be smaller than already set memoryswap limit, update the memoryswap at the same time',
    ],
    [
      before.nanoCpus > 0 && requested.cpuQuotaMicros > 0,
      'Conflicting options: CPU Quota cannot be updated as NanoCPUs has already been set',
    ],
    [
      before.nanoCpus > 0 && requested.cpuPeriodMicros > 0,
      'Conflicting options: CPU Period cannot be updated as NanoCPUs has already been set',
    ],
    [
      hasQuota && requested.nanoCpus > 0,
      'Conflicting options: Nano CPUs cannot be updated as CPU Quota has already been set',
    ],
  ]);
  return message === undefined
    ? ok(undefined)
    : fail('failed_precondition', message, { details: { dockerStatus: 409 } });
}

type Rule = readonly [isBroken: boolean, message: string];

function firstViolation(rules: readonly Rule[]): string | undefined {
  return rules.find(([isBroken]) => isBroken)?.[1];
}

const ZEROS = {
  memoryBytes: 0,
  memorySwapBytes: 0,
  memoryReservationBytes: 0,
  memorySwappiness: 0,
  nanoCpus: 0,
  cpuShares: 0,
  cpuPeriodMicros: 0,
  cpuQuotaMicros: 0,
};

/** Fills in zero, which Docker uses for an unset limit. */
function withZeros(resources: ResourceConfig): ResourceConfig & typeof ZEROS {
  return { ...ZEROS, ...resources };
}

function memoryError(resources: ResourceConfig): string | undefined {
  const given = withZeros(resources);
  const { memoryBytes: memory, memorySwapBytes: swap, memoryReservationBytes: reservation } = given;
  const isTooSmall = (bytes: number): boolean => bytes !== 0 && bytes < MEMORY_BYTES_MIN;
  return firstViolation([
    [isTooSmall(memory), 'Minimum memory limit allowed is 6MB'],
    [
      memory > 0 && swap > 0 && swap < memory,
      'Minimum memoryswap limit should be larger than memory limit, see usage',
    ],
    [
      memory === 0 && swap > 0,
      'You should always set the Memory limit when using Memoryswap limit, see usage',
    ],
    [
      given.memorySwappiness < 0 || given.memorySwappiness > 100,
      `Invalid value: ${String(given.memorySwappiness)}, valid memory swappiness range is 0-100`,
    ],
    [isTooSmall(reservation), 'Minimum memory reservation allowed is 6MB'],
    [
      memory > 0 && reservation > memory,
      'Minimum memory limit can not be less than memory reservation limit, see usage',
    ],
  ]);
}

function cpuError(resources: ResourceConfig, host: HostLimits): string | undefined {
  const { nanoCpus, cpuPeriodMicros: period, cpuQuotaMicros: quota, cpuShares } = withZeros(resources);
  return firstViolation([
    [nanoCpus > 0 && period > 0, 'Conflicting options: Nano CPUs and CPU Period cannot both be set'],
    [nanoCpus > 0 && quota > 0, 'Conflicting options: Nano CPUs and CPU Quota cannot both be set'],
    [
      nanoCpus < 0 || nanoCpus > host.cpuCount * NANOS_PER_CPU,
      `Range of CPUs is from 0.01 to ${String(host.cpuCount)}.00, ` +
        `as there are only ${String(host.cpuCount)} CPUs available`,
    ],
    [cpuShares < 0, `Invalid value: ${String(cpuShares)}, CPU shares cannot be negative`],
    [
      period !== 0 && (period < CPU_MICROS_MIN || period > CPU_PERIOD_MICROS_MAX),
      'CPU cfs period can not be less than 1ms (i.e. 1000) or larger than 1s (i.e. 1000000)',
    ],
    [quota > 0 && quota < CPU_MICROS_MIN, 'CPU cfs quota can not be less than 1ms (i.e. 1000)'],
  ]);
}

function cpusetError(resources: ResourceConfig, host: HostLimits): string | undefined {
  const sets = [
    { given: resources.cpusetCpus, online: host.cpusOnline, name: 'cpuset cpus', what: 'CPUs' },
    {
      given: resources.cpusetMems,
      online: host.memoryNodesOnline,
      name: 'cpuset mems',
      what: 'memory nodes',
    },
  ];
  for (const { given, online, name, what } of sets) {
    if (given === undefined || given === '') {
      continue;
    }
    const requested = parseNumberList(given);
    if (requested === undefined) {
      return `Invalid value ${given.slice(0, 80)} for ${name}: invalid format: ${given.slice(0, 80)}`;
    }
    const available = parseNumberList(online) ?? new Set();
    if ([...requested].some((number) => !available.has(number))) {
      return `Requested ${what} are not available - requested ${given.slice(0, 80)}, available: ${online}`;
    }
  }
  return undefined;
}

function rangeError({ oomScoreAdj = 0, blkioWeight = 0 }: ResourceConfig): string | undefined {
  if (oomScoreAdj < -1000 || oomScoreAdj > 1000) {
    return `Invalid value ${String(oomScoreAdj)}, range for oom score adj is [-1000, 1000]`;
  }
  if (blkioWeight !== 0 && (blkioWeight < 10 || blkioWeight > 1000)) {
    return 'Range of blkio weight is from 10 to 1000';
  }
  return undefined;
}

/** Parses a list such as `0-2,5`. Returns undefined if it is malformed. */
export function parseNumberList(text: string): ReadonlySet<number> | undefined {
  const numbers = new Set<number>();
  for (const part of text.trim().split(',')) {
    const match = /^(\d{1,4})(?:-(\d{1,4}))?$/.exec(part);
    const first = Number(match?.[1]);
    const last = Number(match?.[2] ?? first);
    if (match === null || last < first || last > CPU_NUMBER_MAX) {
      return undefined;
    }
    for (let number = first; number <= last; number += 1) {
      numbers.add(number);
    }
  }
  return numbers;
}
