import { mkdtempSync, rmSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import type { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, test } from 'vitest';

import { peerInode, peerRequest, whenAccepted } from './accepted-peer.ts';

test('resolves only after the server accepts the connection', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'skep-accept-'));
  const accepted: Socket[] = [];
  const server = createServer((socket) => accepted.push(socket));
  await new Promise<void>((resolve) => server.listen(join(directory, 's'), resolve));
  try {
    const client = connect(join(directory, 's'));
    // The kernel has queued the connection, but the server in this process has not accepted it yet.
    const { fd } = (client as unknown as { readonly _handle: { readonly fd: number } })._handle;
    let isAccepted = false;
    const waiting = whenAccepted(fd).then(() => {
      isAccepted = true;
    });
    await Promise.resolve();
    expect([isAccepted, accepted.length]).toEqual([false, 0]);
    await waiting;
    expect(accepted).toHaveLength(1);
    client.destroy();
  } finally {
    accepted.forEach((socket) => socket.destroy());
    server.close();
    rmSync(directory, { recursive: true });
  }
});

test("encodes a sock_diag request for one socket's peer", () => {
  expect(peerRequest(0x1234).toString('hex')).toBe(
    [
      // length, SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST, sequence, port
      '28000000' + '1400' + '0100' + '00000000' + '00000000',
      // AF_UNIX, all states, inode, UDIAG_SHOW_PEER, no cookie
      '01000000' + 'ffffffff' + '34120000' + '04000000' + 'ffffffffffffffff',
    ].join(''),
  );
});

test.each([
  ['a pending connection', '0800020000000000', 0],
  ['an accepted connection', '08000200' + '2a000000', 42],
  ['another attribute first', '0500000007000000' + '08000200' + '2a000000', 42],
  ['none', '', undefined],
  ['a truncated attribute', '08000200', undefined],
])('parses the peer inode of a response: %s', (_what, attributes, expected) => {
  const body = Buffer.from(`${'00'.repeat(16)}${attributes}`, 'hex');
  const header = Buffer.alloc(16);
  header.writeUInt32LE(16 + body.length, 0);
  header.writeUInt16LE(20, 4);
  expect(peerInode(Buffer.concat([header, body]))).toBe(expected);
});

test('returns undefined for an error or an empty response', () => {
  const error = Buffer.alloc(36);
  error.writeUInt16LE(2, 4);
  expect([peerInode(error), peerInode(Buffer.alloc(0))]).toEqual([undefined, undefined]);
});
