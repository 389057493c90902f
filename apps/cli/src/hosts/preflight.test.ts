import { expect, test } from 'vitest';

import { parseHostFacts, type HostFacts } from './host-facts.ts';
import { describePackage } from './package-file.ts';
import { runPreflight, needsPackage, type HostRequirements } from './preflight.ts';

const NOW_S = 1_800_000_000;
const requirements: HostRequirements = {
  managers: ['10.0.0.1:2377'],
  nodeIds: new Set(['ours']),
  source: { kind: 'deb', version: '9.8.7', machine: 'x86_64' },
  start: undefined,
};

/** Returns the facts of a new server, with overrides. */
function host(...overrides: readonly string[]): HostFacts {
  const defaults = [
    `clock=${String(NOW_S)}`,
    'system=Debian GNU/Linux 13 (trixie)',
    'machine=x86_64',
    'kernel=6.12.0',
    'systemd=yes',
    'installer=apt-get',
    'overlay=yes',
    'usr=9000000',
    'data=9000000',
    'reaches=10.0.0.1:2377',
  ];
  const names = overrides.map((line) => line.split('=')[0]);
  const remaining = defaults.filter((line) => !names.includes(line.split('=')[0]));
  return parseHostFacts(['Welcome!', ...remaining, ...overrides].join('\n'));
}

const member = (nodeId: string): string => `info={"state":"active","nodeId":"${nodeId}"}`;

test('a new server passes the checks and needs the package', () => {
  expect(runPreflight(host(), requirements, NOW_S)).toEqual([]);
  expect(needsPackage(host(), requirements)).toBe(true);
});

test.each<[string, HostFacts, RegExp, Partial<HostRequirements>?]>([
  ['no systemd', host('systemd='), /--start-command/],
  ['no overlayfs', host('overlay='), /6\.12\.0.*overlayfs/],
  ['low disk space in /var/lib', host('data=1000'), /\/var\/lib has .* free, but 1 GiB is required/],
  ['low disk space in /usr', host('usr=1000'), /\/usr has .* free/],
  ['another architecture', host('machine=aarch64'), /is aarch64.*for x86_64/],
  ['another distribution', host('installer=dnf', 'system=Fedora 43'), /Fedora 43 cannot install a \.deb/],
  [
    'another installation method',
    host('skep=9.8.6', 'means=archive'),
    /was installed from a tarball.*--package/,
  ],
  ['another swarm', host('skep=9.8.7', member('theirs')), /node theirs of another cluster/],
  ["Docker's swarm", host('docker=active'), /docker swarm leave/],
  ['closed ports', host('reaches='), /cannot reach any manager \(10\.0\.0\.1:2377\)/],
  ['a clock behind', host(`clock=${String(NOW_S - 300)}`), /5m behind.*timedatectl/],
  ['a clock ahead', host(`clock=${String(NOW_S + 60)}`), /1m ahead of/],
  ['no package', host(), /--package/, { source: undefined }],
])('reports %s with its remedy', (_name, facts, message, overrides) => {
  expect(runPreflight(facts, { ...requirements, ...overrides }, NOW_S)).toEqual([
    expect.stringMatching(message),
  ]);
});

test('reports all problems at once', () => {
  expect(runPreflight(host('systemd=', 'data=1', 'reaches='), requirements, NOW_S)).toHaveLength(3);
});

test('skips the package when it is installed or the host is already a node', () => {
  expect(needsPackage(host('skep=9.8.7'), requirements)).toBe(false);
  expect(needsPackage(host('skep=9.8.6'), requirements)).toBe(true);
  expect(needsPackage(host('skep=9.8.6'), { ...requirements, source: undefined })).toBe(false);
  const ours = host('skep=9.8.6', member('ours'), 'data=1', 'reaches=');
  expect(needsPackage(ours, requirements)).toBe(false);
  expect(runPreflight(ours, requirements, NOW_S)).toEqual([]);
});

test.each([
  ['skep_9.8.7~rc.1_amd64.deb', '!<arch>\n', { kind: 'deb', version: '9.8.7-rc.1', machine: 'x86_64' }],
  ['skep-9.8.7-linux-arm64.tar.gz', '\x1f\x8b', { kind: 'archive', version: '9.8.7', machine: 'aarch64' }],
  ['renamed', '\xfd7zXZ\0', { kind: 'archive', name: 'skep.tar.xz', version: undefined }],
])('recognizes the package %s', (name, start, expected) => {
  expect(describePackage(name, Buffer.from(start, 'latin1'))).toMatchObject(expected);
});

test('rejects a file that is not a package', () => {
  expect(describePackage('skep_1.0.0_amd64.deb', Buffer.from('<html>'))).toBeUndefined();
});
