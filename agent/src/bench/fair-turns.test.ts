import { EventEmitter } from 'node:events';
import { setImmediate } from 'node:timers/promises';

import { encodeCbor } from '@skep/kernel';
import { encodeFrame, type RpcSocket } from '@skep/wire';
import { expect, test } from 'vitest';

import { FairTurns } from './fair-turns.ts';

test('one agent gets its assignments per iteration, and other messages do not wait', async () => {
  const turns = new FairTurns();
  const received: string[] = [];
  const sockets = ['a', 'b', 'closed'].map((name) => {
    const socket = new EventEmitter();
    turns.attach(socket as unknown as RpcSocket);
    socket.on('message', () => received.push(name));
    socket.emit('message', encodeCbor({ t: 'assignmentsPart', data: new Uint8Array(99), isLast: false }));
    socket.emit('message', encodeCbor({ t: 'assignments', mode: 'complete', changes: [] }));
    return socket;
  });
  sockets[1]?.emit('message', encodeFrame({ t: 'heartbeatAck' }));
  sockets[2]?.emit('close');
  expect(received.splice(0)).toEqual(['b']);
  for (const expected of [['a', 'a'], ['b', 'b'], []]) {
    await setImmediate();
    expect(received.splice(0)).toEqual(expected);
  }
});

test('one due timer runs per iteration, and one that waits for its turn can be cancelled', async () => {
  const due: (() => void)[] = [];
  const timers = new FairTurns().timers({
    after: (_delayMs, run) => {
      due.push(run);
      return () => undefined;
    },
  });
  const ran: string[] = [];
  const cancels = ['a', 'cancelled', 'b'].map((name) => timers.after(1, () => ran.push(name)));
  due.forEach((run) => run());
  cancels[1]?.();
  for (const expected of [['a'], ['b'], []]) {
    await setImmediate();
    expect(ran.splice(0)).toEqual(expected);
  }
});
