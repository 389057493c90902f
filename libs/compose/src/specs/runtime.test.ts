import { expect, test } from 'vitest';

import type { ContainerSpec } from '@skep/model';

import { exportStack } from '../export/export-stack.ts';
import { parseStack, type StackInput } from '../parse-stack.ts';

interface Parsed {
  readonly messages: readonly string[];
  readonly container: ContainerSpec | undefined;
  /** The container after a round trip through an export. */
  readonly roundTripped: ContainerSpec | undefined;
}

/** Parses a service with these lines, which start at line 4. */
function read(lines: string, options: Partial<StackInput> = {}): Parsed {
  const text = `services:\n  web:\n    image: nginx\n${lines.replace(/^/gm, '    ')}\n`;
  const result = parseStack({ name: 'shop', text, ...options });
  const messages = result.diagnostics.map(
    ({ severity, line, column, message }) => `${severity} ${String(line)}:${String(column)} ${message}`,
  );
  const services = result.ok ? result.stack.services : [];
  const source = exportStack({ name: 'shop', services, networks: [], secrets: [], configs: [] });
  const second = parseStack({ name: 'shop', text: source });
  return {
    messages,
    container: services[0]?.task.container,
    roundTripped: second.ok ? second.stack.services[0]?.task.container : undefined,
  };
}

test('converts host access and cgroup tuning keys', () => {
  const parsed = read(`privileged: true
devices:
  - /dev/fuse
  - /dev/sda:/dev/xvda:r
  - /dev/null:rw
  - {source: "/dev/by-path/a:b", target: /dev/b, permissions: r}
device_cgroup_rules: ["c 10:229 rwm"]
pid: host
ipc: host
uts: host
cgroup: host
userns_mode: host
cgroup_parent: batch
domainname: example.org
cpu_shares: 512
cpuset: 0-1
cpu_period: 50000
cpu_quota: 25000
memswap_limit: -1
mem_swappiness: 0
oom_score_adj: -500
oom_kill_disable: true
blkio_config:
  weight: 300
  device_read_bps: [{path: /dev/sda, rate: 1mb}]
  device_write_iops: [{path: /dev/sda, rate: 30}]`);
  expect(parsed.messages).toEqual([]);
  expect(parsed.container).toMatchObject({
    domainname: 'example.org',
    hostAccess: {
      privileged: true,
      devices: [
        { hostPath: '/dev/fuse', containerPath: '/dev/fuse', permissions: 'rwm' },
        { hostPath: '/dev/sda', containerPath: '/dev/xvda', permissions: 'r' },
        { hostPath: '/dev/null', containerPath: '/dev/null', permissions: 'rw' },
        { hostPath: '/dev/by-path/a:b', containerPath: '/dev/b', permissions: 'r' },
      ],
      deviceRules: ['c 10:229 rwm'],
      pidMode: 'host',
      ipcMode: 'host',
      utsMode: 'host',
      cgroupMode: 'host',
      usernsMode: 'host',
      cgroupParent: 'batch',
    },
    tuning: {
      cpuShares: 512,
      cpuset: '0-1',
      cpuPeriodMicros: 50_000,
      cpuQuotaMicros: 25_000,
      memorySwapBytes: -1,
      memorySwappiness: 0,
      oomScoreAdj: -500,
      oomKillDisable: true,
      blkioWeight: 300,
      diskLimits: [
        { kind: 'readBytes', path: '/dev/sda', perSecond: 1024 ** 2 },
        { kind: 'writeOperations', path: '/dev/sda', perSecond: 30 },
      ],
    },
  });
  expect(parsed.roundTripped).toEqual(parsed.container);
});

test.each([
  ['gpus: all', [{}]],
  ['gpus: [{driver: amd, count: 2}]', [{ driver: 'amd', count: 2 }]],
  ['devices: [nvidia.com/gpu=all]', [{ driver: 'cdi', ids: ['nvidia.com/gpu=all'] }]],
  [
    'deploy: {resources: {reservations: {devices: [{driver: nvidia, count: all, capabilities: [gpu]}]}}}',
    [{ driver: 'nvidia' }],
  ],
  [
    'deploy: {resources: {reservations: {devices: [{device_ids: ["0", "3"], capabilities: [gpu, utility]}]}}}',
    [{ ids: ['0', '3'] }],
  ],
])('%s', (lines, gpus) => {
  const parsed = read(lines);
  expect(parsed.messages).toEqual([]);
  expect(parsed.container?.hostAccess).toEqual({ gpus });
  expect(parsed.roundTripped).toEqual(parsed.container);
});

test('converts lifecycle hooks', () => {
  const parsed = read(
    `post_start:
  - command: ./migrate --all "two words"
    user: root
    privileged: true
    working_dir: /app
    environment: [MODE=all, TOKEN]
pre_stop:
  - command: [sync]
    environment: {A: 1}`,
    { variables: { TOKEN: 'x' } },
  );
  expect(parsed.messages).toEqual([]);
  expect(parsed.container?.hooks).toEqual({
    postStart: [
      {
        command: ['./migrate', '--all', 'two words'],
        user: 'root',
        privileged: true,
        workingDir: '/app',
        env: ['MODE=all', 'TOKEN=x'],
      },
    ],
    preStop: [{ command: ['sync'], env: ['A=1'] }],
  });
  expect(parsed.roundTripped).toEqual(parsed.container);
});

test('converts pre_start steps', () => {
  const parsed = read(
    `pre_start:
  - command: ./migrate "two words"
    environment: [TOKEN]
    per_replica: false
  - {image: busybox, user: root, privileged: true, working_dir: /data, per_replica: true}`,
    { variables: { TOKEN: 'x' } },
  );
  expect(parsed.messages).toEqual([]);
  expect(parsed.container?.hooks?.preStart).toEqual([
    { command: ['./migrate', 'two words'], env: ['TOKEN=x'] },
    { image: 'busybox', user: 'root', privileged: true, workingDir: '/data', perReplica: true },
  ]);
  expect(parsed.roundTripped).toEqual(parsed.container);
});

test.each([
  ['devices: [fuse]', 'error 4:15 '],
  ['devices: ["/dev/fuse:/dev/fuse:x"]', 'error 4:15 '],
  ['device_cgroup_rules: [all]', 'error 4:27 '],
  ['cpuset: all', 'error 4:13 '],
  ['mem_swappiness: 101', 'error 4:21 '],
  ['oom_score_adj: 1001', 'error 4:20 '],
  ['gpus: [{count: 1, device_ids: ["0"]}]', 'error 4:12 set count or device_ids'],
  ['gpus: [{driver: cdi}]', 'error 4:12 the cdi driver needs device_ids'],
  ['gpus: [{capabilities: [tpu]}]', 'warning 4:12 devices with the capabilities tpu are not supported'],
  ['gpus: many', 'error 4:11 "many" is not one of all'],
  ['pre_start: [{user: root}]', 'warning 4:17 this step runs the default command'],
  ['pre_start: [{image: A B}]', 'error 4:25 "A B" is not a valid image name'],
  ['post_start: [{user: root}]', 'error 4:18 command is required'],
  ['pre_stop: [{comand: sync}]', 'error 4:17 unknown key comand; did you mean command?'],
])('reports %s at its position', (line, error) => {
  expect(read(line).messages.join('\n')).toMatch(error);
});
