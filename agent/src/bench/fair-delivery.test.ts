import { EventEmitter } from 'node:events';
import { setImmediate } from 'node:timers/promises';

import { encodeCbor } from '@skep/kernel';
import { encodeFrame, type RpcSocket } from '@skep/wire';
import { expect, test } from 'vitest';

import { FairDelivery } from './fair-delivery.ts';

test('one agent gets its assignments per iteration, and other messages do not wait', async () => {
  const delivery = new FairDelivery();
  const received: string[] = [];
  const sockets = ['a', 'b', 'closed'].map((name) => {
    const socket = new EventEmitter();
    delivery.attach(socket as unknown as RpcSocket);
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
