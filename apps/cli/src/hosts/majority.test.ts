import { expect, test } from 'vitest';

import { whyNeeded } from './majority.ts';

/** Managers by a letter each: `L` leads, `r` answers, `x` does not, `l` learns and has no vote yet. */
function members(letters: string): Parameters<typeof whyNeeded>[0] {
  return letters.split('').map((letter, index) => ({
    nodeId: String(index),
    role: letter === 'l' ? 'learner' : 'voter',
    isLeader: letter === 'L',
    reachability: letter === 'x' ? 'unreachable' : 'reachable',
  }));
}

test.each(['Lr', 'Lrr', 'xLr', 'lL'])('of %s the first can go', (letters) => {
  expect(whyNeeded(members(letters), '0')).toBeUndefined();
});

test.each([
  ['L', /only manager/],
  ['Ll', /only manager/],
  ['rLx', /1 of 2 managers would be reachable, and quorum requires 2/],
])('of %s it cannot', (letters, why) => {
  expect(whyNeeded(members(letters), '0')).toMatch(why);
});

test('a worker is not needed', () => {
  expect(whyNeeded(members('L'), 'worker')).toBeUndefined();
});
