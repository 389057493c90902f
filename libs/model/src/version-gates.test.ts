import { expect, test } from 'vitest';

import { SESSION_LEVEL_LABEL, type NodeDescription } from './node.ts';
import { MANAGER_LEVEL, SESSION_LEVEL, VERSION_GATES, sessionSupports, supports } from './version-gates.ts';

const featuresOf = (session: number, manager: number) =>
  Object.entries(VERSION_GATES)
    .filter(([, gate]) => ('session' in gate ? gate.session <= session : gate.manager <= manager))
    .map(([name, gate]) => `${name} ${String(Object.values(gate)[0])}`);

test('the gates that 0.2.0 passes never change', () => {
  expect(featuresOf(8, 6)).toEqual([
    ...[
      'evenPorts 1',
      'usageInterval 2',
      'selfUpgrade 3',
      'volumeStreams 4',
      'hostIpPorts 5',
      'hostAccess 5',
    ],
    ...['payloadTemplates 5', 'hostStreams 6', 'resumableExec 6', 'welcomeLevel 6', 'imageSharing 7'],
    ...[
      'endpointAliases 8',
      'bindSubmounts 8',
      'registryCredentials 1',
      'scheduledBackups 2',
      'staticAddresses 3',
    ],
    ...['hostPermissions 4', 'gitSync 5', 'attachments 6'],
  ]);
});

test('a release adds one level of each kind', () => {
  expect([SESSION_LEVEL, MANAGER_LEVEL]).toEqual([11, 8]);
});

test('a session feature depends on the engine label, and a manager feature on the stored level', () => {
  const description = { engine: { labels: { [SESSION_LEVEL_LABEL]: '6' } } } as unknown as NodeDescription;
  const node = {
    description,
    manager: {
      raftId: 1,
      addr: '10.0.0.1:2377',
      reachability: 'reachable' as const,
      isLeader: false,
      level: 4,
    },
  };
  expect([supports(node, 'hostStreams'), supports(node, 'imageSharing')]).toEqual([true, false]);
  expect([supports(node, 'hostPermissions'), supports(node, 'gitSync')]).toEqual([true, false]);
  expect([sessionSupports(6, 'hostStreams'), sessionSupports(5, 'hostStreams')]).toEqual([true, false]);
});

test('a node that reports no level has no gated feature', () => {
  expect([supports({}, 'evenPorts'), supports(undefined, 'registryCredentials')]).toEqual([false, false]);
});
