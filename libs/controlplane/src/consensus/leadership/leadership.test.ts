import { expect, test } from 'vitest';

import { Leadership, type LeaderDuty } from './leadership.ts';

function setUp() {
  const calls: string[] = [];
  const duty = (name: string): LeaderDuty => ({
    start: () => void calls.push(`start ${name}`),
    stop: () => void calls.push(`stop ${name}`),
  });
  const leadership = new Leadership([duty('a'), duty('b')]);
  const elect = (term: number) => {
    leadership.observe({ isElected: true, term });
    leadership.applied(term);
  };
  return { leadership, duty, elect, takeCalls: () => calls.splice(0) };
}

test('duties start once an entry of the current term is applied, and stop in reverse order', () => {
  const { leadership, takeCalls } = setUp();
  leadership.applied(1);
  leadership.observe({ isElected: true, term: 2 });
  expect(takeCalls()).toEqual([]);
  leadership.applied(2);
  expect(takeCalls()).toEqual(['start a', 'start b']);
  leadership.observe({ isElected: false, term: 3 });
  expect(takeCalls()).toEqual(['stop b', 'stop a']);
});

test('duties restart when the leadership is lost and regained between two observations', () => {
  const { elect, takeCalls } = setUp();
  elect(1);
  takeCalls();
  elect(3);
  expect(takeCalls()).toEqual(['stop b', 'stop a', 'start a', 'start b']);
});

test('a follower duty never overlaps with the leader duties', () => {
  const { leadership, duty, elect, takeCalls } = setUp();
  leadership.add(duty('follower'), 'follower');
  elect(1);
  leadership.observe({ isElected: false, term: 2 });
  expect(takeCalls()).toEqual([
    'start follower',
    'stop follower',
    'start a',
    'start b',
    'stop b',
    'stop a',
    'start follower',
  ]);
});

test('a duty added on the leader starts at once, and stays stopped after its removal', () => {
  const { leadership, duty, elect, takeCalls } = setUp();
  elect(1);
  takeCalls();
  const remove = leadership.add(duty('late'));
  remove();
  remove();
  expect(takeCalls()).toEqual(['start late', 'stop late']);
  elect(2);
  expect(takeCalls()).not.toContain('start late');
});

test('a stopped manager starts no duty when it wins an election', () => {
  const { leadership, duty, elect, takeCalls } = setUp();
  leadership.add(duty('follower'), 'follower');
  takeCalls();
  leadership.stop();
  elect(1);
  expect(takeCalls()).toEqual(['stop follower']);
  expect(leadership.isLeading).toBe(false);
});

test('an interim leader runs only the duties for any leader, and restarts them after the migration', () => {
  const calls: string[] = [];
  let isMigrated = false;
  const duty = (name: string) => ({
    start: () => void calls.push(`+${name}`),
    stop: () => void calls.push(`-${name}`),
  });
  const leadership = new Leadership([], () => isMigrated);
  leadership.add(duty('sessions'), 'anyLeader');
  leadership.add(duty('loops'));
  leadership.observe({ isElected: true, term: 2 });
  leadership.applied(2);
  expect([leadership.isLeading, calls]).toEqual([true, ['+sessions']]);
  isMigrated = true;
  leadership.applied(2);
  expect(calls).toEqual(['+sessions', '-sessions', '+sessions', '+loops']);
});
