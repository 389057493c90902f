import type { Node } from '@skep/model';
import { WIREGUARD_LABEL, WIREGUARD_PROBLEM_LABEL } from '@skep/model/network-encryption';
import { expect, test } from 'vitest';

import { rotationProgress } from './network-keys.ts';

const node = (hostname: string, state: string, labels: Record<string, string>): Node =>
  ({ id: hostname, spec: {}, status: { state }, description: { hostname, engine: { labels } } }) as Node;
const key = (generation: number) => ({ [WIREGUARD_LABEL]: `${'A'.repeat(43)}=,7947,${String(generation)}` });
const NODES = [
  node('h1', 'ready', key(2)),
  node('h2', 'down', key(0)),
  node('h3', 'ready', { [WIREGUARD_PROBLEM_LABEL]: 'wg is not installed' }),
];

test.each([
  [2, { isDone: true, text: 'New keys: 1 of 2 nodes', offline: [{ id: 'h2' }] }],
  [3, { isDone: false, text: 'New keys: 0 of 2 nodes; waiting for h1' }],
])('a rotation to generation %i waits only for connected nodes with a key', (generation, progress) => {
  expect(rotationProgress(NODES, generation)).toMatchObject(progress);
});
