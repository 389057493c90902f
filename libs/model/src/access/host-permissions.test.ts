import { describe, expect, test } from 'vitest';

import type { ContainerSpec, Mount } from '../containers/container-spec.ts';
import { ServiceSpec } from '../services/service.ts';
import { addedHostRequirements, hostRequirementsOf } from './host-permissions.ts';

function web(
  container: Partial<ContainerSpec>,
  overrides: { readonly networks?: readonly string[]; readonly labels?: Record<string, string> } = {},
): ServiceSpec {
  return ServiceSpec.parse({
    name: 'web',
    mode: { type: 'replicated', replicas: 1 },
    labels: overrides.labels ?? {},
    task: {
      container: { image: 'sample', ...container },
      networks: (overrides.networks ?? []).map((target) => ({ target })),
    },
  });
}

const bind = (source: string, overrides: Partial<Mount> = {}): Mount => ({
  type: 'bind',
  source,
  target: '/data',
  ...overrides,
});
const volume = (options: Record<string, string>): Mount => ({
  type: 'volume',
  source: 'data',
  target: '/data',
  volume: { driver: { name: 'local', options } },
});

const describeRequirements = (spec: ServiceSpec): string[] =>
  hostRequirementsOf(spec).map(({ right, what }) => `${right}: ${what}`);

describe('a host permission is required for', () => {
  const rows: readonly (readonly [string, Partial<ContainerSpec>, readonly string[]])[] = [
    ['a bind mount', { mounts: [bind('/srv')] }, ['host.paths: mounts host path /srv']],
    [
      'a volume that binds a directory',
      { mounts: [volume({ type: 'none', device: '/srv', o: 'bind' })] },
      ['host.paths: mounts host path /srv'],
    ],
    [
      'a volume that is a disk',
      { mounts: [volume({ type: 'ext4', device: '/dev/sdb1' })] },
      ['host.paths: mounts host path /dev/sdb1'],
    ],
    [
      'a bind mount under the name of another type',
      { mounts: [volume({ type: 'nfs', device: '/etc', o: 'addr=10.0.0.1,bind' })] },
      ['host.paths: mounts host path /etc'],
    ],
    [
      'an overlay volume',
      { mounts: [volume({ type: 'overlay', device: 'overlay', o: 'lowerdir=/etc:/srv' })] },
      ['host.paths: mounts a volume of type overlay, which can expose host files'],
    ],
    [
      'non-default capabilities',
      { capabilityAdd: ['CAP_CHOWN', 'net_admin', 'ALL'] },
      ['host.privileges: has the capability NET_ADMIN', 'host.privileges: has all capabilities'],
    ],
    [
      'disabled security profiles',
      {
        privileges: {
          seccomp: { mode: 'unconfined' },
          appArmor: { mode: 'disabled' },
          seLinux: { disable: true },
        },
      },
      [
        'host.privileges: runs without a seccomp profile',
        'host.privileges: runs without AppArmor',
        'host.privileges: runs without SELinux',
      ],
    ],
    [
      'custom security profiles',
      { privileges: { seccomp: { mode: 'custom', profile: 'e30=' }, seLinux: { type: 'spc_t' } } },
      ['host.privileges: uses a custom seccomp profile', 'host.privileges: sets a custom SELinux context'],
    ],
    [
      'a privileged pre_start step',
      { hooks: { preStart: [{ privileged: true }] } },
      ['host.privileges: runs privileged hooks'],
    ],
    [
      'privileged hooks',
      { hooks: { postStart: [{ command: ['a'] }], preStop: [{ command: ['a'], privileged: true }] } },
      ['host.privileges: runs privileged hooks'],
    ],
  ];
  test.each(rows)('%s', (_, container, expected) => {
    expect(describeRequirements(web(container))).toEqual(expected);
  });

  test('the host network', () => {
    expect(describeRequirements(web({}, { networks: ['front', 'host'] }))).toEqual([
      'host.network: uses the host network',
    ]);
  });

  test('every field of hostAccess', () => {
    const hostAccess: Required<NonNullable<ContainerSpec['hostAccess']>> = {
      privileged: true,
      devices: [{ hostPath: '/dev/kvm', containerPath: '/dev/kvm', permissions: 'rw' }],
      deviceRules: ['c 1:3 rwm'],
      gpus: [{ count: 1 }],
      pidMode: 'host',
      ipcMode: 'host',
      utsMode: 'host',
      cgroupMode: 'host',
      usernsMode: 'host',
      cgroupParent: 'db.slice',
      appArmorProfile: 'db',
      systemPaths: 'unconfined',
    };
    for (const [field, value] of Object.entries(hostAccess)) {
      const requirements = hostRequirementsOf(web({ hostAccess: { [field]: value } }));
      expect(requirements).toMatchObject([{ right: 'host.privileges' }]);
      expect(requirements[0]?.path).toMatch(new RegExp(`^task\\.container\\.hostAccess\\.${field}`));
      expect(requirements[0]?.what).not.toMatch(/^sets the host access option/);
    }
  });
});

test('no permission is required for settings that keep the container isolated', () => {
  const spec = web(
    {
      mounts: [
        { type: 'volume', source: 'data', target: '/a' },
        { type: 'tmpfs', target: '/b' },
        { ...volume({ type: 'nfs', device: ':/data', o: 'addr=10.0.0.9,rw' }), target: '/c' },
        { ...volume({ type: 'tmpfs', device: 'tmpfs', o: 'size=2m' }), target: '/d' },
      ],
      capabilityAdd: ['NET_BIND_SERVICE'],
      capabilityDrop: ['ALL'],
      privileges: {
        noNewPrivileges: true,
        seccomp: { mode: 'default' },
        appArmor: { mode: 'default' },
        seLinux: { disable: false, user: '' },
      },
      hostAccess: { privileged: false },
      hooks: { postStart: [{ command: ['a'] }] },
    },
    { networks: ['front', 'bridge'] },
  );
  expect(hostRequirementsOf(spec)).toEqual([]);
});

describe('an update requires permissions only for the access that it adds', () => {
  const rows: readonly (readonly [string, Partial<ContainerSpec>, Partial<ContainerSpec>, number])[] = [
    ['the same mount', { mounts: [bind('/srv')] }, { mounts: [bind('/srv')], image: 'other' }, 0],
    ['another target', { mounts: [bind('/srv')] }, { mounts: [bind('/srv', { target: '/x' })] }, 0],
    [
      'read-only instead of writable',
      { mounts: [bind('/srv')] },
      { mounts: [bind('/srv', { readOnly: true })] },
      0,
    ],
    ['a removed mount', { mounts: [bind('/srv')] }, {}, 0],
    ['another source', { mounts: [bind('/srv')] }, { mounts: [bind('/etc')] }, 1],
    ['a subdirectory, which may be a symlink', { mounts: [bind('/srv')] }, { mounts: [bind('/srv/a')] }, 1],
    [
      'writable instead of read-only',
      { mounts: [bind('/srv', { readOnly: true })] },
      { mounts: [bind('/srv')] },
      1,
    ],
    [
      'writable submounts',
      { mounts: [bind('/srv', { readOnly: true })] },
      { mounts: [bind('/srv', { readOnly: true, bind: { submounts: 'writable' } })] },
      1,
    ],
    [
      'shared propagation',
      { mounts: [bind('/srv')] },
      { mounts: [bind('/srv', { bind: { propagation: 'rshared' } })] },
      1,
    ],
    ['one of all capabilities', { capabilityAdd: ['ALL'] }, { capabilityAdd: ['SYS_ADMIN'] }, 0],
    ['another capability', { capabilityAdd: ['SYS_ADMIN'] }, { capabilityAdd: ['SYS_ADMIN', 'BPF'] }, 1],
    [
      'part of what privileged gives',
      { hostAccess: { privileged: true } },
      { capabilityAdd: ['ALL'], hostAccess: { deviceRules: ['a *:* rwm'] } },
      0,
    ],
    [
      'a profile instead of privileged',
      { hostAccess: { privileged: true } },
      { hostAccess: { appArmorProfile: 'a', systemPaths: 'unconfined' } },
      0,
    ],
    [
      'another profile',
      { hostAccess: { appArmorProfile: '*' } },
      { hostAccess: { appArmorProfile: 'a' } },
      1,
    ],
    ['more than privileged', { hostAccess: { privileged: true } }, { hostAccess: { pidMode: 'host' } }, 1],
  ];
  test.each(rows)('%s', (_, before, after, count) => {
    expect(addedHostRequirements(web(before), web(after))).toHaveLength(count);
  });

  test('changing a label that a bind source reads requires host.paths', () => {
    for (const source of ['/srv/{{index .Service.Labels "dir"}}', '/srv/{{.Service.Labels.dir}}']) {
      const spec = (dir: string): ServiceSpec => web({ mounts: [bind(source)] }, { labels: { dir } });
      expect(addedHostRequirements(spec('a'), spec('a'))).toEqual([]);
      expect(addedHostRequirements(spec('a'), spec('../etc'))).toMatchObject([
        { what: 'mounts host path /srv/../etc' },
      ]);
    }
  });
});
