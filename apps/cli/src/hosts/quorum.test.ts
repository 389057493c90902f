import { expect, test } from 'vitest';

import { removalBlocker } from './quorum.ts';

/** One letter per manager: `L` leader, `r` reachable, `x` unreachable, `l` learner. */
function members(letters: string): Parameters<typeof removalBlocker>[0] {
  return letters.split('').map((letter, index) => ({
    nodeId: String(index),
    role: letter === 'l' ? 'learner' : 'voter',
    isLeader: letter === 'L',
    reachability: letter === 'x' ? 'unreachable' : 'reachable',
  }));
}

test.each(['Lr', 'Lrr', 'xLr', 'lL'])('allows removing the first manager of %s', (letters) => {
  expect(removalBlocker(members(letters), '0')).toBeUndefined();
});

test.each([
  ['L', /only manager/],
  ['Ll', /only manager/],
  ['rLx', /1 of 2 managers would be reachable, and quorum requires 2/],
])('blocks removing the first manager of %s', (letters, reason) => {
  expect(removalBlocker(members(letters), '0')).toMatch(reason);
});

test('allows removing a worker', () => {
  expect(removalBlocker(members('L'), 'worker')).toBeUndefined();
});
