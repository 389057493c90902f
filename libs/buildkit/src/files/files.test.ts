import { mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { duplexPair } from 'node:stream';

import { afterAll, beforeAll, expect, test } from 'vitest';

import { GrpcClient } from '../grpc/client.ts';
import { serveGrpc } from '../grpc/server.ts';
import { FILE_MODE, hasMode } from '../messages/session.ts';
import { receiveFiles } from './receive-files.ts';
import { sendFiles, toGoMode } from './send-files.ts';

let root = '';
beforeAll(async () => {
  root = await mkdtemp(join(tmpdir(), 'skep-files-'));
});
afterAll(() => rm(root, { recursive: true, force: true }));

/** Transfers a directory over a gRPC connection and returns the received entries. */
async function transfer(directory: string): Promise<Map<string, string>> {
  const [clientSide, serverSide] = duplexPair();
  const server = serveGrpc(
    serverSide,
    new Map([['/files', (call) => sendFiles({ ...call, end: () => undefined }, directory)]]),
  );
  const client = new GrpcClient(clientSide);
  const received = new Map<string, string>();
  try {
    for await (const { stat, content } of receiveFiles(client.open('/files'))) {
      const chunks: Uint8Array[] = [];
      for await (const chunk of content ?? []) {
        chunks.push(chunk);
      }
      const kind = hasMode(stat.mode, FILE_MODE.directory) ? 'directory' : stat.linkname;
      received.set(stat.path, content === undefined ? kind : Buffer.concat(chunks).toString('latin1'));
    }
  } finally {
    client.close();
    server.close();
  }
  return received;
}

test('transfers small, large and empty files and symlinks intact', async () => {
  const directory = join(root, 'tree');
  await mkdir(join(directory, 'many'), { recursive: true });
  const expected = new Map([['many', 'directory']]);
  for (let index = 0; index < 600; index += 1) {
    const name = `many/${String(index).padStart(3, '0')}`;
    expected.set(name, `file ${String(index)}`);
    await writeFile(join(directory, name), `file ${String(index)}`);
  }
  const large = 'x'.repeat(9_000_000);
  for (const [name, text] of [
    ['nothing', ''],
    ['ready', large],
    ['übrig', large.slice(1)],
  ] as const) {
    expected.set(name, text);
    await writeFile(join(directory, name), text);
  }
  await symlink('many/001', join(directory, 'zlink'));
  expected.set('zlink', 'many/001');
  const received = await transfer(directory);
  expect([...received.keys()].sort()).toEqual([...expected.keys()].sort());
  expect([...received].filter(([path, text]) => expected.get(path) !== text)).toEqual([]);
});

test('reports a read error of the sender to the receiver', async () => {
  await expect(transfer(join(root, 'missing'))).rejects.toThrow(/client could not send its files: ENOENT/);
});

test('converts st_mode to Go’s FileMode', () => {
  expect(toGoMode(0o100644)).toBe(0o644);
  expect(toGoMode(0o104755)).toBe(0o755 + FILE_MODE.setuid);
  expect(toGoMode(0o041777)).toBe(0o777 + FILE_MODE.sticky + FILE_MODE.directory);
  expect(toGoMode(0o120777)).toBe(0o777 + FILE_MODE.symlink);
});
