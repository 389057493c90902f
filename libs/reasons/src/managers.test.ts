import { expect, test } from 'vitest';

import type { NodeFacts } from './facts.ts';
import { departureObstacle } from './managers.ts';

/** `L` is the leader, `r` a reachable manager, `u` an unreachable one and `w` a worker. */
function nodesOf(letters: string): NodeFacts[] {
  return letters.split('').map((letter, at) => {
    const manager = { isLeader: letter === 'L', reachability: letter === 'u' ? 'unreachable' : 'reachable' };
    return { id: String(at), ...(letter === 'w' ? {} : { manager }) } as NodeFacts;
  });
}

test.each([
  ['demote', 'rLr', undefined],
  ['demote', 'rLu', 'quorum'],
  ['remove', 'rLu', 'quorum'],
  ['remove', 'uLr', undefined],
  ['demote', 'rLrru', undefined],
  ['demote', 'rLruu', 'quorum'],
  ['demote', 'Lw', 'lastManager'],
  ['demote', 'Lrr', undefined],
  ['remove', 'Lrr', 'leader'],
  ['remove', 'wLru', undefined],
] as const)('%s the first node of %s: %s', (verb, letters, expected) => {
  const nodes = nodesOf(letters);
  expect(nodes.slice(0, 1).map((node) => departureObstacle(verb, node, nodes))).toEqual([expected]);
});
