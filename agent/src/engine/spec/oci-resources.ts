import { defined, fail, ok, type Result } from '@skep/kernel';

import type { BlockIoLimit, ResourceConfig, Ulimit } from '../api/container-config.ts';
import type {
  OciBlockIo,
  OciDevice,
  OciDeviceRule,
  OciResources,
  OciThrottle,
} from '../runtime/oci-types.ts';

const CPU_PERIOD_MICROS = 100_000;
const NANOS_PER_CPU = 1_000_000_000;
/** Stands in for RLIM_INFINITY (2^64 - 1), which a JavaScript number cannot represent. */
const RLIMIT_INFINITY = Number.MAX_SAFE_INTEGER;

const ULIMIT_NAMES: readonly string[] = [
  'as',
  'core',
  'cpu',
  'data',
  'fsize',
  'locks',
  'memlock',
  'msgqueue',
  'nice',
  'nofile',
  'nproc',
  'rss',
  'rtprio',
  'rttime',
  'sigpending',
  'stack',
];

/** An unprivileged container may create any device node, but use only the standard devices. */
const DEFAULT_DEVICE_RULES: readonly OciDeviceRule[] = [
  { allow: false, access: 'rwm' },
  { allow: true, type: 'c', access: 'm' },
  { allow: true, type: 'b', access: 'm' },
  { allow: true, type: 'c', major: 1, minor: 3, access: 'rwm' },
  { allow: true, type: 'c', major: 1, minor: 5, access: 'rwm' },
  { allow: true, type: 'c', major: 1, minor: 7, access: 'rwm' },
  { allow: true, type: 'c', major: 1, minor: 8, access: 'rwm' },
  { allow: true, type: 'c', major: 1, minor: 9, access: 'rwm' },
  { allow: true, type: 'c', major: 5, minor: 0, access: 'rwm' },
  { allow: true, type: 'c', major: 5, minor: 2, access: 'rwm' },
  { allow: true, type: 'c', major: 136, access: 'rwm' },
];

/** A host device and the container's permissions on it. */
export interface GrantedDevice {
  readonly device: OciDevice;
  readonly permissions: string;
}

/** An I/O limit with its disk's device numbers. */
export interface ThrottledDisk {
  readonly limit: BlockIoLimit;
  readonly major: number;
  readonly minor: number;
}

export interface ResourceInput {
  readonly resources: ResourceConfig;
  readonly isPrivileged: boolean;
  readonly devices: readonly GrantedDevice[];
  /** Absent in an update, because the runtimes do not update disk limits. */
  readonly disks?: readonly ThrottledDisk[];
}

/** Converts limits and device rules to the OCI `resources` section. */
export function buildResources(input: ResourceInput): Result<OciResources> {
  const devices = deviceRules(input);
  if (!devices.ok) {
    return devices;
  }
  const { resources } = input;
  const pidsLimit = resources.pidsLimit ?? 0;
  return ok(
    defined({
      devices: devices.value,
      memory: memorySection(resources),
      cpu: cpuSection(resources),
      pids: pidsLimit > 0 ? { limit: pidsLimit } : undefined,
      blockIO: blockIoSection(resources, input.disks ?? []),
    }),
  );
}

function memorySection(resources: ResourceConfig): OciResources['memory'] | undefined {
  const limit = positive(resources.memoryBytes);
  const reservation = positive(resources.memoryReservationBytes);
  // As in Docker, the default swap allowance equals the memory limit.
  const swap = resources.memorySwapBytes ?? (limit === undefined ? undefined : 2 * limit);
  const { memorySwappiness: swappiness = -1, oomKillDisable } = resources;
  const section = defined<NonNullable<OciResources['memory']>>({
    limit,
    reservation,
    swap: swap === 0 ? undefined : swap,
    swappiness: swappiness < 0 ? undefined : swappiness,
    disableOOMKiller: oomKillDisable === true ? true : undefined,
  });
  return Object.keys(section).length === 0 ? undefined : section;
}

function cpuSection(resources: ResourceConfig): OciResources['cpu'] | undefined {
  const nano = positive(resources.nanoCpus);
  const period = nano === undefined ? positive(resources.cpuPeriodMicros) : CPU_PERIOD_MICROS;
  const quota =
    nano === undefined ? resources.cpuQuotaMicros : Math.floor((nano * CPU_PERIOD_MICROS) / NANOS_PER_CPU);
  const shares = positive(resources.cpuShares);
  const named = (cpuset: string | undefined): string | undefined => (cpuset === '' ? undefined : cpuset);
  const section = defined<NonNullable<OciResources['cpu']>>({
    shares,
    quota: quota === 0 ? undefined : quota,
    period,
    cpus: named(resources.cpusetCpus),
    mems: named(resources.cpusetMems),
  });
  return Object.keys(section).length === 0 ? undefined : section;
}

const THROTTLES = {
  readBytes: 'throttleReadBpsDevice',
  writeBytes: 'throttleWriteBpsDevice',
  readOperations: 'throttleReadIOPSDevice',
  writeOperations: 'throttleWriteIOPSDevice',
} as const satisfies Record<BlockIoLimit['kind'], keyof OciBlockIo>;

function blockIoSection(
  resources: ResourceConfig,
  disks: readonly ThrottledDisk[],
): OciResources['blockIO'] | undefined {
  const weight = positive(resources.blkioWeight);
  const throttles: Partial<Record<(typeof THROTTLES)[BlockIoLimit['kind']], OciThrottle[]>> = {};
  for (const { limit, major, minor } of disks) {
    (throttles[THROTTLES[limit.kind]] ??= []).push({ major, minor, rate: limit.perSecond });
  }
  const section = defined<OciBlockIo>({ weight, ...throttles });
  return Object.keys(section).length === 0 ? undefined : section;
}

function positive(value: number | undefined): number | undefined {
  return value === undefined || value <= 0 ? undefined : value;
}

function deviceRules(input: ResourceInput): Result<readonly OciDeviceRule[]> {
  if (input.isPrivileged) {
    return ok([{ allow: true, access: 'rwm' }]);
  }
  const rules: OciDeviceRule[] = [...DEFAULT_DEVICE_RULES];
  for (const { device, permissions } of input.devices) {
    rules.push({
      allow: true,
      type: device.type,
      major: device.major,
      minor: device.minor,
      access: permissions,
    });
  }
  for (const text of input.resources.deviceCgroupRules ?? []) {
    const match = /^([acb]) (\d+|\*):(\d+|\*) ([rwm]{1,3})$/.exec(text);
    if (match === null) {
      return fail('invalid_argument', `invalid device cgroup rule format: '${text.slice(0, 60)}'`);
    }
    const [, type = 'a', major = '*', minor = '*', access = 'rwm'] = match;
    rules.push({
      allow: true,
      type,
      access,
      ...(major === '*' ? {} : { major: Number(major) }),
      ...(minor === '*' ? {} : { minor: Number(minor) }),
    });
  }
  return ok(rules);
}

/** Converts ulimits to OCI rlimits. Rejects unknown names. */
export function buildRlimits(
  ulimits: readonly Ulimit[],
): Result<{ type: string; soft: number; hard: number }[]> {
  const rlimits: { type: string; soft: number; hard: number }[] = [];
  for (const { name, soft, hard } of ulimits) {
    if (!ULIMIT_NAMES.includes(name)) {
      return fail('invalid_argument', `invalid ulimit type: ${name.slice(0, 40)}`);
    }
    if (hard !== -1 && (soft > hard || soft === -1)) {
      return fail(
        'invalid_argument',
        `ulimit soft limit must be less than or equal to hard limit: ${String(soft)} > ${String(hard)}`,
      );
    }
    rlimits.push({
      type: `RLIMIT_${name.toUpperCase()}`,
      soft: soft === -1 ? RLIMIT_INFINITY : soft,
      hard: hard === -1 ? RLIMIT_INFINITY : hard,
    });
  }
  return ok(rlimits);
}
