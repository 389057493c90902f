import { describe, expect, test } from 'vitest';

import type { BlockIoLimit, ContainerConfig } from '../api/container-config.ts';
import type { OciSpec } from '../runtime/oci-types.ts';
import type { EffectiveConfig } from '../state/container-record.ts';
import { ALL_CAPABILITIES, DEFAULT_CAPABILITIES } from './capabilities.ts';
import { buildOciSpec, type OciSpecInput } from './oci-spec.ts';

const effective: Omit<EffectiveConfig, 'shown'> = {
  env: ['A=1'],
  cmd: ['sleep', '1'],
  entrypoint: [],
  workingDir: '',
  user: '',
  stopSignal: 'SIGTERM',
  hostname: 'box',
  labels: {},
  exposedPorts: [],
  healthcheck: undefined,
};

const privateNamespace = { kind: 'private' } as const;

function input(config: Partial<ContainerConfig> = {}, more: Partial<OciSpecInput> = {}): OciSpecInput {
  return {
    config: { image: 'busybox', ...config },
    effective,
    rootfsPath: '/merged',
    cgroupsPath: '/skep/a',
    user: { uid: 0, gid: 0, additionalGids: [], home: '/root' },
    namespaces: {
      network: { kind: 'path', path: '/run/netns/a' },
      pid: privateNamespace,
      ipc: privateNamespace,
      uts: privateNamespace,
      cgroup: privateNamespace,
      user: { kind: 'host' },
    },
    binds: [],
    shmSource: undefined,
    devices: [],
    disks: [],
    initPath: undefined,
    availableCapabilities: ALL_CAPABILITIES,
    ownOomScoreAdj: 0,
    architecture: 'amd64',
    seccompIsAvailable: true,
    ...more,
  };
}

function build(config?: Partial<ContainerConfig>, more?: Partial<OciSpecInput>): OciSpec {
  const built = buildOciSpec(input(config, more));
  if (!built.ok) {
    throw built.error;
  }
  return built.value;
}

describe('buildOciSpec', () => {
  test("uses Docker's defaults for a container without options", async () => {
    const spec = build();
    await expect(`${JSON.stringify(spec, null, 1)}\n`).toMatchFileSnapshot(
      'testdata/default-spec.golden.json',
    );
    expect(spec.process.capabilities?.effective).toEqual(
      ALL_CAPABILITIES.filter((name) => DEFAULT_CAPABILITIES.includes(name)),
    );
  });

  test('privileged: all capabilities, no filter, nothing masked, all devices, writable /sys', () => {
    const { process, linux, mounts } = build({ security: { privileged: true } });
    expect(process.capabilities?.bounding).toEqual(ALL_CAPABILITIES);
    expect([linux.seccomp, linux.maskedPaths, linux.readonlyPaths]).toEqual([
      undefined,
      undefined,
      undefined,
    ]);
    expect(linux.resources.devices).toEqual([{ allow: true, access: 'rwm' }]);
    expect(mounts.find((mount) => mount.destination === '/sys')?.options).toContain('rw');
  });

  test('never grants a capability that the engine lacks', () => {
    const available = ALL_CAPABILITIES.filter((name) => name !== 'CAP_SYS_RESOURCE');
    const { process } = build({ security: { privileged: true } }, { availableCapabilities: available });
    expect(process.capabilities?.bounding).not.toContain('CAP_SYS_RESOURCE');
  });

  test('a bind mount replaces a default mount, and mounts are ordered by depth', () => {
    const bind = (destination: string): OciSpec['mounts'][number] => ({
      destination,
      type: 'bind',
      source: '/s',
      options: ['rbind'],
    });
    const { mounts } = build(
      { mounts: [{ type: 'tmpfs', target: '/data/x/y', sizeBytes: 1024, mode: 0o700, options: ['exec'] }] },
      { binds: [bind('/data/x'), bind('/data'), bind('/dev/shm')] },
    );
    const targets = mounts.map((mount) => mount.destination);
    expect(targets.filter((target) => target === '/dev/shm')).toHaveLength(1);
    expect(targets.indexOf('/data')).toBeLessThan(targets.indexOf('/data/x'));
    expect(targets.indexOf('/data/x')).toBeLessThan(targets.indexOf('/data/x/y'));
    expect(mounts.at(-1)?.options).toEqual(['nosuid', 'nodev', 'exec', 'size=1024', 'mode=700', 'rw']);
  });

  test('sets disk throttles by device number, and the I/O weight', () => {
    const limit = (kind: BlockIoLimit['kind'], perSecond: number): BlockIoLimit => ({
      kind,
      path: '',
      perSecond,
    });
    const disks = [
      { limit: limit('readBytes', 1), major: 8, minor: 0 },
      { limit: limit('readBytes', 2), major: 8, minor: 16 },
      { limit: limit('writeOperations', 3), major: 8, minor: 0 },
    ];
    expect(build({ resources: { blkioWeight: 300 } }, { disks }).linux.resources.blockIO).toEqual({
      weight: 300,
      throttleReadBpsDevice: [
        { major: 8, minor: 0, rate: 1 },
        { major: 8, minor: 16, rate: 2 },
      ],
      throttleWriteIOPSDevice: [{ major: 8, minor: 0, rate: 3 }],
    });
    expect(build({ resources: {} }).linux.resources.blockIO).toBeUndefined();
  });

  test('converts memory, CPU and PID limits', () => {
    const { linux } = build({
      resources: {
        memoryBytes: 64e6,
        memoryReservationBytes: 32e6,
        nanoCpus: 1_500_000_000,
        pidsLimit: 9,
        cpuShares: 512,
        cpusetCpus: '0-1',
      },
    });
    expect(linux.resources).toMatchObject({
      memory: { limit: 64e6, reservation: 32e6, swap: 128e6 },
      cpu: { quota: 150_000, period: 100_000, shares: 512, cpus: '0-1' },
      pids: { limit: 9 },
    });
  });

  test('host namespaces are left out, joined ones have a path', () => {
    const { linux, hostname } = build(
      {},
      {
        namespaces: {
          network: { kind: 'host' },
          pid: { kind: 'path', path: '/proc/7/ns/pid' },
          ipc: privateNamespace,
          uts: { kind: 'host' },
          cgroup: { kind: 'host' },
          user: { kind: 'host' },
        },
      },
    );
    expect(linux.namespaces).toEqual([
      { type: 'mount' },
      { type: 'pid', path: '/proc/7/ns/pid' },
      { type: 'ipc' },
    ]);
    expect([hostname, linux.sysctl]).toEqual([undefined, undefined]);
  });

  test('an ID mapping sets the user namespace, its mappings and the ping group range', () => {
    const uids = [{ containerId: 0, hostId: 100_000, size: 70_000 }];
    const gids = [
      { containerId: 0, hostId: 200_000, size: 1000 },
      { containerId: 1000, hostId: 300_000, size: 69_000 },
    ];
    const namespaces = {
      ...input().namespaces,
      ipc: { kind: 'host' },
      user: { kind: 'path', path: '/run/user-namespace' },
    } as const;
    const { linux, mounts } = build({}, { namespaces, idMap: { uids, gids } });
    expect(linux.namespaces).toContainEqual({ type: 'user', path: '/run/user-namespace' });
    expect(linux.uidMappings).toEqual([{ containerID: 0, hostID: 100_000, size: 70_000 }]);
    expect(linux.gidMappings?.map(({ hostID }) => hostID)).toEqual([200_000, 300_000]);
    expect(linux.sysctl?.['net.ipv4.ping_group_range']).toBe('0 999');
    expect(mounts.map(({ type }) => type)).not.toContain('mqueue');
    expect(build().linux).not.toHaveProperty('uidMappings');
    expect(build().mounts.map(({ type }) => type)).toContain('mqueue');
  });

  test.each<[string, Partial<ContainerConfig>, string]>([
    ['an unknown capability', { security: { capAdd: ['NONSENSE'] } }, 'invalid capability'],
    ['an unknown security option', { security: { options: ['nonsense'] } }, 'invalid --security-opt'],
    ['a seccomp profile that is not JSON', { security: { options: ['seccomp={'] } }, 'not valid JSON'],
    [
      'an unknown ulimit',
      { resources: { ulimits: [{ name: 'x', soft: 1, hard: 1 }] } },
      'invalid ulimit type',
    ],
    [
      'a soft limit over the hard one',
      { resources: { ulimits: [{ name: 'nofile', soft: 2, hard: 1 }] } },
      'ulimit soft limit',
    ],
    ['a malformed device rule', { resources: { deviceCgroupRules: ['x'] } }, 'invalid device cgroup rule'],
  ])('rejects %s', (_name, config, message) => {
    const built = buildOciSpec(input(config));
    expect(built.ok ? '' : built.error.message).toContain(message);
  });
});

test.each([
  [undefined, 0, undefined],
  [0, -500, 0],
  [undefined, -500, 0],
  [300, -500, 300],
  [300, 0, 300],
])(
  'with a requested oom_score_adj of %j and swarmd at %j, the container gets %j',
  (requested, inherited, expected) => {
    const resources = requested === undefined ? {} : { oomScoreAdj: requested };
    expect(build({ resources }, { ownOomScoreAdj: inherited }).process.oomScoreAdj).toBe(expected);
  },
);
