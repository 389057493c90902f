import type { Node } from '@skep/model';
import type { WriteTx } from '@skep/store';
import { expect, test } from 'vitest';

import { markNodeDown } from './node-status.ts';

test.each([
  ['is down when it was silent in its last session', 3, true],
  ['is not when it has opened another one meanwhile', 2, false],
])('a node %s', (_what, epoch, isDown) => {
  const written: unknown[] = [];
  const node = { id: 'n1', sessionEpoch: 3, status: { state: 'ready', addr: '' } } as Node;
  const tx = {
    nowMs: 7,
    get: () => node,
    patch: (_kind: string, _id: string, fields: object, options: object) => {
      written.push(fields, options);
      return node;
    },
  } as unknown as WriteTx;
  expect(markNodeDown(tx, 'n1', { message: 'heartbeat failure', epoch })).toBe(isDown);
  const status = { state: 'down', addr: '', message: 'heartbeat failure', sinceMs: 7 };
  // The condition guards against a new session that is committed between the plan and its entry.
  expect(written).toEqual(isDown ? [{ status }, { when: { sessionEpoch: 3 } }] : []);
});
