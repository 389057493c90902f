import { expect, test } from 'vitest';

import { actorName } from './audit-actor.ts';

test.each([
  ['node:n1', 'node:worker-1'],
  ['node:n2', 'node:n2'],
  ['user:ada', 'ada'],
])('shows the actor %s of a change to node n1 as %s', (name, shown) => {
  const target = { kind: 'node', id: 'n1', name: 'worker-1' };
  expect(actorName({ actor: { name, from: '10.0.0.2', via: 'node' }, target })).toBe(shown);
});
