import { execFileSync } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';

import { afterAll, expect, test } from 'vitest';

import { Prng, SwarmError, present } from '@skep/kernel';
import { testSize } from '@skep/kernel/testing';
import { CHUNK_BYTES, TreeRecordReader, encodeTreeRecord, type TreeRecord } from '@skep/wire';

import { snapshotVolumes, type SnapshotPorts } from './snapshot.ts';
import { describeTree, mutateTree, overwrite, testDirectory } from './testing/trees.ts';
import { TreeSync } from './tree-sync.ts';

const MIB = 1024 * 1024;
const VOLUMES = ['one', 'two'];
const sync = new TreeSync();

afterAll(() => sync.close());

/** Two volumes, fake hooks and a fake freezer, and a receiver that keeps chunks between snapshots. */
class Fixture {
  readonly events: string[] = [];
  readonly chunks = new Map<string, Uint8Array>();
  readonly freezeTimeout = new AbortController();
  readonly root: string;
  readonly tempDir: string;
  onEvent: (event: string) => void = () => undefined;
  frozen: unknown[] = [];

  constructor(root = testDirectory(), tempDir = join(root, 'temp')) {
    this.root = root;
    this.tempDir = tempDir;
    for (const name of VOLUMES) {
      fs.mkdirSync(join(root, name));
    }
  }

  start(): Readable {
    const ports: SnapshotPorts = {
      sync,
      tempDir: this.tempDir,
      log: { warn: () => undefined },
      volume: (name) => Promise.resolve({ root: join(this.root, name), labels: { name }, dataId: name }),
      runHook: async (container, command) => {
        await Promise.resolve();
        this.#record(`${command.join(' ')} ${container}`);
      },
      whileFrozen: async (_names, _timeoutMs, work) => {
        this.#record('freeze');
        this.frozen = VOLUMES.map((name) => describeTree(join(this.root, name)));
        try {
          return { value: await work(this.freezeTimeout.signal), frozenMs: 7 };
        } finally {
          this.#record('thaw');
        }
      },
    };
    const hooks = ['x', 'y'].map((container) => ({
      container,
      before: ['before'],
      after: ['after'],
      timeoutMs: 1,
    }));
    const hashes = Buffer.from([...this.chunks.keys()].join(''), 'hex');
    const known = Readable.from([hashes.subarray(0, 45), hashes.subarray(45)]);
    return snapshotVolumes(
      ports,
      { volumes: VOLUMES, hooks, freezeTimeoutMs: 1 },
      known,
      new AbortController().signal,
    );
  }

  /** Takes a snapshot and checks that it restores to the frozen state. */
  async verify(): Promise<TreeRecord[]> {
    const records = new TreeRecordReader().push(await buffer(this.start()));
    const byVolume = new Map(VOLUMES.map((name): [string, Uint8Array[]] => [name, []]));
    let current: Uint8Array[] = [];
    for (const record of records) {
      if (record.type === 'volume') {
        current = byVolume.get(record.name) ?? [];
      } else if (record.type !== 'summary' && record.type !== 'end') {
        current.push(encodeTreeRecord(this.#resolve(record)));
      }
    }
    const restored = [];
    for (const encoded of byVolume.values()) {
      const root = testDirectory();
      await sync.apply({ root }, Readable.from([...encoded, encodeTreeRecord({ type: 'end', digest: '' })]));
      restored.push(describeTree(root));
    }
    expect(restored).toEqual(this.frozen);
    expect(records.at(-1)?.type).toBe('end');
    expect(fs.readdirSync(this.tempDir)).toEqual([]);
    return records;
  }

  #resolve(record: TreeRecord): TreeRecord {
    if (record.type === 'data') {
      const hash = createHash('sha256').update(record.bytes).digest('hex');
      expect([this.chunks.has(hash), record.offset % CHUNK_BYTES]).toEqual([false, 0]);
      expect(record.bytes.length).toBeLessThanOrEqual(CHUNK_BYTES);
      this.chunks.set(hash, record.bytes);
    } else if (record.type === 'chunk') {
      const bytes = present(this.chunks.get(Buffer.from(record.sha256).toString('hex')), 'a known chunk');
      return { type: 'data', offset: record.offset, bytes };
    }
    return record;
  }

  #record(event: string): void {
    this.events.push(event);
    this.onEvent(event);
  }
}

const ALL_EVENTS = ['before x', 'before y', 'freeze', 'thaw', 'after x', 'after y'];

test('a snapshot has all volumes as they were while frozen, and the next one sends only new chunks', async () => {
  const fixture = new Fixture();
  const random = new Prng(1);
  const mutate = (): void => {
    for (let change = 0; change < 30; change += 1) {
      mutateTree(join(fixture.root, random.pick(VOLUMES)), random);
    }
  };
  mutate();
  fixture.onEvent = mutate;
  const records = await fixture.verify();
  expect(fixture.events).toEqual(ALL_EVENTS);
  expect(records.filter(({ type }) => type === 'summary')).toEqual(
    VOLUMES.map((name) => ({ type: 'summary', summary: { labels: { name }, dataId: name, frozenMs: 7 } })),
  );

  fixture.onEvent = (): void => undefined;
  fs.writeFileSync(join(fixture.root, 'one/table'), randomBytes(MIB));
  await fixture.verify();
  overwrite(join(fixture.root, 'one/table'), 100_000, randomBytes(8));
  expect((await fixture.verify()).filter(({ type }) => type === 'data')).toHaveLength(1);
});

test.each([
  ['before x', ['before x', 'after x', 'after y']],
  ['after x', ALL_EVENTS],
])('a failure of hook "%s" fails the snapshot, and the after hooks run', async (failing, events) => {
  const fixture = new Fixture();
  fixture.onEvent = (event): void => {
    if (event === failing) {
      throw new Error('exit code 1');
    }
  };
  await expect(buffer(fixture.start())).rejects.toThrow('exit code 1');
  expect(fixture.events).toEqual(events);
  expect(fs.readdirSync(fixture.tempDir)).toEqual([]);
});

test.each([
  ['the freeze times out', 'frozen for too long'],
  ['the receiver leaves', 'Premature close'],
  ['the spool does not fit', 'not enough disk space for the temporary files of the backup'],
])('thaws, runs the after hooks and cleans up when %s', async (cause, message) => {
  const fixture = new Fixture(testDirectory(), testDirectory('-t', 'tmpfs', '-o', 'size=2m', 'skep-test'));
  const stream = fixture.start();
  fixture.onEvent = (event): void => {
    if (event === 'freeze') {
      fs.writeFileSync(join(fixture.root, 'two/late'), Buffer.alloc(3 * MIB, 1));
      queueMicrotask(() => {
        if (cause === 'the freeze times out') {
          fixture.freezeTimeout.abort(new SwarmError('deadline_exceeded', message));
        } else if (cause === 'the receiver leaves') {
          stream.destroy();
        }
      });
    }
  };
  await expect(buffer(stream)).rejects.toThrow(message);
  expect(fixture.events).toEqual(ALL_EVENTS);
  expect(fs.readdirSync(fixture.tempDir)).toEqual([]);
});

/** Needs `mkfs.xfs` and a loop device. */
test.each(testSize({ gate: [], soak: ['XFS'] }))(
  'on %s, reflinks large files while frozen and reads them later',
  async () => {
    const image = join(testDirectory(), 'xfs');
    fs.writeFileSync(image, '');
    fs.truncateSync(image, 320 * MIB);
    execFileSync('mkfs.xfs', ['-q', '-m', 'reflink=1', image]);
    const fixture = new Fixture(testDirectory('-o', 'loop', image));
    const table = join(fixture.root, 'one/table');
    fs.writeFileSync(table, randomBytes(6 * MIB));
    let spooledBytes = Infinity;
    fixture.onEvent = (event): void => {
      overwrite(table, MIB, randomBytes(MIB));
      if (event === 'freeze') {
        overwrite(table, 3 * MIB, Buffer.alloc(MIB));
        fs.writeFileSync(join(fixture.root, 'one/new'), randomBytes(5 * MIB));
        fs.linkSync(join(fixture.root, 'one/new'), join(fixture.root, 'one/second-name'));
      } else if (event === 'thaw') {
        spooledBytes = fs.statSync(join(fixture.tempDir, ...fs.readdirSync(fixture.tempDir), '0.spool')).size;
      }
    };
    await fixture.verify();
    expect(spooledBytes).toBeLessThan(4096);
  },
);
