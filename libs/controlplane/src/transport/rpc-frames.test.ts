import { readFileSync } from 'node:fs';

import { describe, expect, test } from 'vitest';

import { decodeCbor } from '@skep/kernel';
import { RPC_TABLE, type RpcCallName } from '@skep/wire';

import type { Channel } from './channel.ts';
import { RpcLoopback, following } from './testing/rpc-loopback.ts';

/** Frames as version 0.2.0 encodes them, in base64. They never change. */
const RELEASED = JSON.parse(readFileSync(new URL('testing/frames-0.2.0.json', import.meta.url), 'utf8')) as {
  calls: Record<RpcCallName, { path: string; request: string; response: string }>;
  notLeader: Record<'t' | 'op', string>;
  unknownCall: string;
};

const bytesOf = (frame: string): Uint8Array => Uint8Array.from(Buffer.from(frame, 'base64'));
const framesOf = ({ frames }: RpcLoopback): string[] =>
  frames.map((frame) => Buffer.from(frame).toString('base64'));

function requestOf(name: RpcCallName): never {
  const {
    t: _t,
    op: _op,
    ...request
  } = decodeCbor(bytesOf(RELEASED.calls[name].request)) as Record<string, unknown>;
  return request as never;
}

const replyWith = (frame: string) => (channel: Channel) =>
  channel.onFrame(() => channel.send(bytesOf(frame)));

describe('released frames', () => {
  test.each(Object.keys(RELEASED.calls) as RpcCallName[])(
    '%s has the released path and frames',
    async (name) => {
      const { path, request, response } = RELEASED.calls[name];
      const result = decodeCbor(bytesOf(response));
      const loopback = new RpcLoopback(
        name === 'findLeader' ? { session: replyWith(response) } : { [name]: () => result },
      );
      expect(await loopback.client().call(name, requestOf(name))).toEqual(result);
      expect(loopback.channels.map((channel) => channel.path)).toEqual([path]);
      expect(framesOf(loopback)).toEqual([request, response]);
    },
  );

  test.each([
    ['findImage', 't'],
    ['setMemberAddress', 'op'],
  ] as const)('an error of %s has the released frame', async (name, tag) => {
    const loopback = new RpcLoopback({ [name]: () => ({}) }, following('h:1'));
    await expect(loopback.client().call(name, requestOf(name))).rejects.toMatchObject({
      code: 'not_leader',
      details: { leaderAddr: 'h:1' },
    });
    expect(framesOf(loopback)[1]).toBe(RELEASED.notLeader[tag]);
  });

  test('the released rejection of an unknown tag means that the manager is too old', async () => {
    const client = new RpcLoopback({ session: replyWith(RELEASED.unknownCall) }).client();
    await expect(client.call('findLeader', {})).rejects.toMatchObject({
      code: 'unimplemented',
      message:
        'Skep on manager m1 is too old for this request: stop Skep on all managers, install the new version and start them',
    });
  });

  test('the streams have the released paths and query values', () => {
    const { session, forward, relay } = RPC_TABLE;
    expect([session, forward, relay].map(({ endpoint }) => endpoint.path)).toEqual([
      '/session',
      '/channel',
      '/channel',
    ]);
    expect([forward.kind, relay.kind]).toEqual(['forward', 'stream']);
  });
});
