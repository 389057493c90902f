import { expect, test } from 'vitest';

import { encryptionPolicy } from './encryption-policy.ts';

type Facts = Parameters<typeof encryptionPolicy>[0];

const manager = (level: number | undefined, version: string): Facts['nodes'] =>
  [{ manager: { level }, description: { engine: { version } } }] as unknown as Facts['nodes'];
const upgrade = (state: 'running' | 'cancelled', version: string): Facts['upgrades'] => [
  { state, packages: [{ digest: '', sizeBytes: 1, kind: 'tar', architecture: 'amd64', version }] },
];

test.each<[string, Partial<Facts>, boolean]>([
  ['by default', {}, true],
  ['a manager of 0.2.0 under a newer swarmd', { nodes: manager(6, '0.3.0') }, false],
  ['a manager of 0.1.0', { nodes: manager(undefined, '0.1.0') }, false],
  ['a manager that is still joining', { nodes: manager(undefined, '0.3.0') }, true],
  ['a rollback', { upgrades: upgrade('running', '0.2.0') }, false],
  ['a cancelled rollback', { upgrades: upgrade('cancelled', '0.2.0') }, true],
  ['an upgrade', { upgrades: upgrade('running', '0.10.0') }, true],
  ['a rollback with auto-lock', { isAutoLocked: true, upgrades: upgrade('running', '0.2.0') }, true],
])('encryption of the history: %s', (_, facts, isEncrypted) => {
  const policy = encryptionPolicy({ isAutoLocked: false, nodes: [], upgrades: [], ...facts });
  expect(policy.isEncrypted).toBe(isEncrypted);
});
