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
async function sent(directory: string): Promise<Map<string, string>> {
  const [ours, theirs] = duplexPair();
  const serving = serveGrpc(
    theirs,
    new Map([['/files', (call) => sendFiles({ ...call, end: () => undefined }, directory)]]),
  );
  const client = new GrpcClient(ours);
  const found = new Map<string, string>();
  try {
    for await (const { stat, content } of receiveFiles(client.open('/files'))) {
      const chunks: Uint8Array[] = [];
      for await (const chunk of content ?? []) {
        chunks.push(chunk);
      }
      const kind = hasMode(stat.mode, FILE_MODE.directory) ? 'directory' : stat.linkname;
      found.set(stat.path, content === undefined ? kind : Buffer.concat(chunks).toString('latin1'));
    }
  } finally {
    client.close();
    serving.close();
  }
  return found;
}

test('transfers small, large and empty files and symlinks intact', async () => {
  const directory = join(root, 'tree');
  await mkdir(join(directory, 'many'), { recursive: true });
  const wanted = new Map([['many', 'directory']]);
  for (let index = 0; index < 600; index += 1) {
    const name = `many/${String(index).padStart(3, '0')}`;
    wanted.set(name, `file ${String(index)}`);
    await writeFile(join(directory, name), `file ${String(index)}`);
  }
  const large = 'x'.repeat(9_000_000);
  for (const [name, text] of [
    ['nothing', ''],
    ['ready', large],
    ['übrig', large.slice(1)],
  ] as const) {
    wanted.set(name, text);
    await writeFile(join(directory, name), text);
  }
  await symlink('many/001', join(directory, 'zlink'));
  wanted.set('zlink', 'many/001');
  const found = await sent(directory);
  expect([...found.keys()].sort()).toEqual([...wanted.keys()].sort());
  expect([...found].filter(([path, text]) => wanted.get(path) !== text)).toEqual([]);
});

test('reports a read error of the sender to the receiver', async () => {
  await expect(sent(join(root, 'missing'))).rejects.toThrow(/client could not send its files: ENOENT/);
});

test('converts st_mode to Go’s FileMode', () => {
  expect(toGoMode(0o100644)).toBe(0o644);
  expect(toGoMode(0o104755)).toBe(0o755 + FILE_MODE.setuid);
  expect(toGoMode(0o041777)).toBe(0o777 + FILE_MODE.sticky + FILE_MODE.directory);
  expect(toGoMode(0o120777)).toBe(0o777 + FILE_MODE.symlink);
});
