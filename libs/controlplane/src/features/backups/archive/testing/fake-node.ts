import { createHash } from 'node:crypto';

import { errorMessage, isSwarmError } from '@skep/kernel';
import {
  CHUNK_BYTES,
  TreeRecordReader,
  encodeTreeRecord,
  type HostContainer,
  type HostVolume,
  type StreamOpen,
  type TreeEntry,
  type TreeRecord,
} from '@skep/wire';

import { SessionStreams, partBytes } from '../../../../cluster/dispatcher/session/session-streams.ts';

export interface FakeFile {
  readonly entry: TreeEntry;
  readonly data: Buffer;
}
export type FakeTree = Map<string, FakeFile>;

export function entryOf(path: string, fields: Partial<TreeEntry> = {}): TreeEntry {
  return {
    path,
    mode: 0o100644,
    uid: 70,
    gid: 71,
    mtimeNs: 1_700_000_000_123_456_789n,
    size: 0,
    device: 0,
    linkTarget: '',
    hardLinkTo: '',
    isSparse: false,
    xattrs: [],
    ...fields,
  };
}

/** A tree with a root directory. A buffer represents a regular file. */
export function treeOf(files: Record<string, Buffer | Partial<TreeEntry>>): FakeTree {
  return new Map(
    Object.entries<Buffer | Partial<TreeEntry>>({ '': { mode: 0o040750 }, ...files }).map(([path, value]) => [
      path,
      Buffer.isBuffer(value)
        ? { entry: entryOf(path, { size: value.length }), data: value }
        : { entry: entryOf(path, value), data: Buffer.alloc(value.size ?? 0) },
    ]),
  );
}

/** Replaces the contents by their hashes, which keeps comparisons fast and their output short. */
export function digestOf(tree: FakeTree | undefined): Record<string, unknown> {
  return Object.fromEntries(
    [...(tree ?? [])].map(([path, { entry, data }]) => [path, [entry, sha256(data)]]),
  );
}

function sha256(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex');
}

function* treeRecords(tree: FakeTree, known: ReadonlySet<string>): Generator<TreeRecord, void, void> {
  for (const { entry, data } of tree.values()) {
    yield { type: 'entry', entry, isFresh: true };
    for (let offset = 0; offset < data.length; offset += CHUNK_BYTES) {
      const bytes = data.subarray(offset, offset + CHUNK_BYTES);
      const hash = sha256(bytes);
      if (bytes.every((byte) => byte === 0)) {
        yield { type: 'hole', offset, length: bytes.length };
      } else if (known.has(hash)) {
        yield { type: 'chunk', offset, length: bytes.length, sha256: Buffer.from(hash, 'hex') };
      } else {
        yield { type: 'data', offset, bytes };
      }
    }
  }
}

/** Builds a tree as an agent does, and rejects records that an agent could not apply. */
function applyRecords(records: readonly TreeRecord[]): FakeTree {
  const tree: FakeTree = new Map();
  let data = Buffer.alloc(0);
  for (const record of records) {
    if (record.type === 'entry') {
      const { entry, isFresh } = record;
      const parent = entry.path.split('/').slice(0, -1).join('/');
      if (entry.path !== '' && !(tree.has(parent) && tree.has(entry.hardLinkTo))) {
        throw new Error(`${entry.path} comes too early`);
      }
      data = Buffer.alloc(entry.size);
      (isFresh ? undefined : tree.get(entry.path))?.data.copy(data);
      tree.set(entry.path, { entry, data });
    } else if (record.type === 'data') {
      data.set(record.bytes, record.offset);
    }
  }
  if (records[0]?.type !== 'progress' || records.at(-1)?.type !== 'end') {
    throw new Error('the stream is incomplete');
  }
  return tree;
}

/** An agent with volumes in memory, behind the real session streams. */
export class FakeNode {
  readonly volumes = new Map<string, FakeTree>();
  readonly details = new Map<string, Partial<HostVolume>>();
  readonly containers: HostContainer[] = [];
  readonly images = new Map<string, Buffer>();
  readonly staged = new Map<string, FakeTree>();
  /** The tar archives of volumes and images that it was sent. */
  readonly loaded: Buffer[] = [];
  readonly requests: StreamOpen[] = [];
  /** Changes the records of a snapshot, or throws. */
  tamper: (records: TreeRecord[]) => TreeRecord[] = (records) => records;
  isHanging = false;
  readonly #inputs = new Map<number, { readonly open: StreamOpen; readonly parts: Uint8Array[] }>();

  readonly streams: SessionStreams = new SessionStreams((message) => {
    setImmediate(() => {
      if (message.t === 'open') {
        this.requests.push(message.open);
        this.#inputs.set(message.streamId, { open: message.open, parts: [] });
        if (['host', 'saveImage'].includes(message.open.kind)) {
          this.#respond(message.streamId);
        }
      } else if (message.t === 'stream' && message.data !== undefined) {
        this.#inputs.get(message.streamId)?.parts.push(message.data);
        this.streams.receive({ t: 'stream', streamId: message.streamId, credit: partBytes(message) });
      } else if (message.t === 'stream' && message.end === true && !this.isHanging) {
        this.#respond(message.streamId);
      }
    });
  });

  addContainer(id: string, volumes: readonly string[], fields: Partial<HostContainer> = {}): void {
    const container: HostContainer = {
      id,
      name: id,
      image: '',
      imageId: '',
      command: [],
      createdAtMs: 0,
      state: 'running',
      exitCode: 0,
      isOomKilled: false,
      error: '',
      startedAtMs: 0,
      finishedAtMs: 0,
      health: 'none',
      labels: {},
      networks: [],
      ports: [],
      mounts: [],
      ...fields,
    };
    this.containers.push(container);
    const user = {
      containerId: id,
      name: id,
      isRunning: container.state === 'running',
      taskId: container.taskId,
    };
    for (const name of volumes) {
      const details = this.details.get(name);
      this.details.set(name, { ...details, usedBy: [...(details?.usedBy ?? []), user] });
    }
  }

  #respond(streamId: number): void {
    const input = this.#inputs.get(streamId);
    this.#inputs.delete(streamId);
    try {
      const output = (input && this.#output(input.open, Buffer.concat(input.parts))) ?? Buffer.alloc(0);
      for (let offset = 0; offset < output.length; offset += 60_000) {
        const data = new Uint8Array(output.subarray(offset, offset + 60_000));
        this.streams.receive({ t: 'stream', streamId, channel: 'stdout', data });
      }
      this.streams.receive({ t: 'stream', streamId, end: true });
    } catch (error) {
      this.streams.receive({
        t: 'stream',
        streamId,
        error: {
          code: isSwarmError(error) && error.details['reason'] === 'hook_failed' ? 'hook_failed' : 'internal',
          message: errorMessage(error),
        },
      });
    }
  }

  #output(open: StreamOpen, input: Buffer): Buffer | undefined {
    const json = (value: unknown): Buffer => Buffer.from(JSON.stringify(value));
    if (open.kind === 'host') {
      return json(open.question.ask === 'volumes' ? this.#hostVolumes() : this.containers);
    }
    if (open.kind === 'snapshotVolumes') {
      return this.#snapshot(open.volumes, new Set(input.toString('hex').match(/.{64}/g)));
    }
    if (open.kind === 'saveImage') {
      if (!this.images.has(open.image)) {
        throw new Error('no such image');
      }
      return this.images.get(open.image);
    }
    if (open.kind === 'stageVolume' && open.format === 'tree') {
      this.staged.set(open.volume, applyRecords(new TreeRecordReader().push(input)));
    } else {
      this.loaded.push(input);
    }
    return undefined;
  }

  #hostVolumes(): HostVolume[] {
    return [...this.volumes.keys()].map((name) => ({
      name,
      driver: 'local',
      createdAtMs: 0,
      labels: {},
      isAnonymous: false,
      usedBy: [],
      dataId: 'd1',
      ...this.details.get(name),
    }));
  }

  #snapshot(names: readonly string[], known: ReadonlySet<string>): Buffer {
    const records = names.flatMap((name): TreeRecord[] => [
      { type: 'volume', name },
      ...treeRecords(this.volumes.get(name) ?? treeOf({}), known),
      { type: 'summary', summary: { labels: { owner: 'shop' }, dataId: 'd1', frozenMs: 12 } },
    ]);
    return Buffer.concat(
      this.tamper([...records, { type: 'end', digest: '' }]).map((record) => encodeTreeRecord(record)),
    );
  }
}
