import { expect, test } from 'vitest';

import { withFingerprint } from './change-cache.ts';
import { ChangeLog } from './change-log.ts';

function set(log: ChangeLog, id: string, digest: string | undefined): void {
  const object =
    digest === undefined
      ? undefined
      : withFingerprint({ op: 'put', kind: 'users', id, value: { digests: [digest] } });
  log.set('users', id, object);
}

test('the digest depends on the content, not on its history', () => {
  const [one, other] = [new ChangeLog(), new ChangeLog()];
  ['a', 'b'].forEach((id) => set(one, id, '1'));
  ['c', 'b', 'a'].forEach((id) => set(other, id, '1'));
  expect(other.checkpoint()).not.toBe(one.checkpoint());
  set(other, 'c', undefined);
  expect(other.checkpoint()).toBe(one.checkpoint());
  set(other, 'a', '2');
  expect(other.checkpoint()).not.toBe(one.checkpoint());
});

test('a reader gets net changes, until it is too far behind', () => {
  const log = new ChangeLog();
  set(log, 'a', '1');
  const [position, digest] = [log.position, log.checkpoint()];
  ['2', '1'].forEach((value) => set(log, 'a', value));
  ['1', undefined].forEach((value) => set(log, 'b', value));
  expect([log.since(position, 'n1'), log.positionOf(digest)]).toEqual([[], position]);
  Array.from({ length: 2100 }, (_, index) => set(log, 'a', String(index)));
  expect([log.since(position, 'n1'), log.positionOf(digest)]).toEqual([undefined, undefined]);
  expect(log.since(log.position - 1000, 'n1')).toHaveLength(1);
});
