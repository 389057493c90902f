import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Writable } from 'node:stream';

import { afterAll, beforeAll, expect, test } from 'vitest';

import { createSnapshot, createSubvolume, deleteSubvolume } from '../../engine/volume/local/set/btrfs.ts';
import { SetDisk } from '../../engine/volume/local/set/set-disk.ts';
import { sendSnapshot } from './send-snapshot.ts';

const directory = mkdtempSync(join(tmpdir(), 'skep-send-'));
const { signal } = new AbortController();
let disk: SetDisk;

beforeAll(async () => {
  disk = await SetDisk.create(directory);
  await disk.mount();
  await createSubvolume(join(disk.root, 'live'));
  writeFileSync(join(disk.root, 'live', 'file'), randomBytes(3_000_001));
});

afterAll(async () => {
  await disk.unmount();
  rmSync(directory, { recursive: true });
});

async function snapshot(name: string): Promise<{ path: string; parent: undefined }> {
  const path = join(disk.root, name);
  await createSnapshot(join(disk.root, 'live'), path, 'readOnly');
  return { path, parent: undefined };
}

const writerTo = (chunks: Buffer[]): Writable =>
  new Writable({
    write(chunk: Buffer, _encoding, callback): void {
      chunks.push(chunk);
      callback();
    },
  });

test('the complete stream is written, and the target stays open', async () => {
  const [subvolumes, chunks] = [await snapshot('whole'), [] as Buffer[]];
  const target = writerTo(chunks);
  await sendSnapshot(subvolumes, target, signal);
  const expected = execFileSync('btrfs', ['send', '-q', subvolumes.path], { maxBuffer: 1e7 });
  expect(Buffer.concat(chunks).equals(expected)).toBe(true);
  expect(target.writableEnded).toBe(false);
});

test('an error of btrfs is reported, although the stream ends normally', async () => {
  const writable = { path: join(disk.root, 'live'), parent: undefined };
  await expect(sendSnapshot(writable, writerTo([]), signal)).rejects.toThrow(
    /failed to send a snapshot: .*not read-only/,
  );
});

test('after an abort with a stalled target, the snapshot can be deleted', async () => {
  const subvolumes = await snapshot('stalled');
  const abort = new AbortController();
  const stalled = new Writable({ write: () => setTimeout(() => abort.abort(), 50) });
  await expect(sendSnapshot(subvolumes, stalled, abort.signal)).rejects.toThrow(/abort/);
  await deleteSubvolume(subvolumes.path);
});
