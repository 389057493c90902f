import { SwarmError } from '@skep/kernel';
import { type BackupVolumes } from '@skep/model';
import type { ReadTx } from '@skep/store';
import { findByScan } from '@skep/store/testing';

import { nodeVolumes } from '../../../../cluster/broker/node-volumes.ts';
import type { BackupStorage } from '../../backup-storage.ts';
import { encryptBackup } from '../../format/backup-file.ts';
import { prune, type PruneRequest } from '../archive-prune.ts';
import { VolumeArchive } from '../volume-archive.ts';
import type { VolumeSelection } from '../volume-selection.ts';
import { FakeNode, digestOf } from './fake-node.ts';

export const STAMP = { logIndex: 5, createdAtMs: 7 };

export function backupOf(day: number): string {
  return `skep-c1-202601${String(day).padStart(2, '0')}T000000Z.backup`;
}

class MemoryStorage implements BackupStorage {
  readonly files = new Map<string, Uint8Array>();
  readonly reads: string[] = [];
  /** Changes what a write stores. */
  onWrite = (_name: string, file: Uint8Array): Uint8Array => file;

  async write(name: string, file: Uint8Array): Promise<void> {
    this.files.set(name, this.onWrite(name, await Promise.resolve(file)));
  }

  read(name: string): Promise<Uint8Array> {
    this.reads.push(name);
    const file = this.files.get(name);
    return file === undefined
      ? Promise.reject(new SwarmError('not_found', 'no such file'))
      : Promise.resolve(file);
  }

  list(prefix: string): Promise<string[]> {
    return Promise.resolve([...this.files.keys()].filter((name) => name.startsWith(prefix)));
  }

  remove(name: string): Promise<void> {
    this.files.delete(name);
    return Promise.resolve();
  }

  /** In the order in which they were written. */
  named(suffix: string): string[] {
    return [...this.files.keys()].filter((name) => name.endsWith(suffix));
  }

  damage(name: string): void {
    const file = Buffer.from(this.files.get(name) ?? []);
    file.writeUInt8(file.readUInt8(file.length - 40) ^ 1, file.length - 40);
    this.files.set(name, file);
  }
}

/** An archive in memory, and a cluster that starts with the node `h1`, whose ID is `n1`. */
export class ArchiveFixture {
  readonly storage = new MemoryStorage();
  readonly #objects = new Map<string, object>();
  readonly #nodes = new Map<string, FakeNode>();
  readonly node = this.addNode('n1', 'h1');
  archive = this.open();

  /** Adds an object to the store. It only needs the fields that the archive reads. */
  put(kind: string, object: { readonly id: string } & Record<string, unknown>): void {
    this.#objects.set(`${kind} ${object.id}`, object);
  }

  addNode(id: string, name: string, { state = 'ready' } = {}): FakeNode {
    const description = { hostname: name };
    this.put('node', { id, spec: { name }, status: { state }, description });
    const node = new FakeNode();
    this.#nodes.set(id, node);
    return node;
  }

  open(options: { passphrase?: string; signal?: AbortSignal } = {}): VolumeArchive {
    const get = (kind: string, id: string): unknown => this.#objects.get(`${kind} ${id}`);
    const list = (kind: string): unknown[] =>
      [...this.#objects].filter(([key]) => key.startsWith(`${kind} `)).map(([, object]) => object);
    const view = <T>(fn: (tx: ReadTx) => T): T =>
      fn({
        get,
        list,
        find: findByScan(list),
        byName: get,
        tasksByService: () => list('task'),
      } as unknown as ReadTx);
    const nodes = nodeVolumes({
      view,
      openOnNode: (id, open) => (this.#nodes.get(id) ?? this.node).streams.open(open),
    });
    return new VolumeArchive({
      storage: this.storage,
      clusterId: 'c1',
      passphrase: 'correct horse battery',
      nodes,
      view,
      ...options,
    });
  }

  save(
    day: number,
    volumes: BackupVolumes = 'all',
    scope: Omit<VolumeSelection, 'volumes'> = {},
  ): ReturnType<VolumeArchive['saveVolumes']> {
    return this.archive.saveVolumes(backupOf(day), { volumes, ...scope }, STAMP);
  }

  /** Writes an empty state file. */
  async saveState(day: number, stamp = STAMP): Promise<void> {
    const file = await encryptBackup(new Uint8Array(), { clusterId: 'c1', ...stamp }, this.archive.files.key);
    this.storage.files.set(backupOf(day), file);
  }

  /** Deletes all copies of these days. */
  async prune(days: readonly number[], request: Partial<PruneRequest> = {}): Promise<string[]> {
    const { files } = this.archive;
    const confirm = (): Promise<void> => Promise.resolve();
    const expiredBackups = days.map(backupOf);
    return prune(files, await files.list(), { volumes: [], images: [], expiredBackups, confirm, ...request });
  }

  /** Returns the digest of the restored tree. */
  async restore(day: number, name = 'data', node = 'h1'): Promise<Record<string, unknown>> {
    const copy = { backup: backupOf(day), node, name, format: 'chunks' } as const;
    await this.archive.stage(copy, { nodeId: 'n1', transferId: 't1', volume: 'restored' });
    return digestOf(this.node.staged.get('restored'));
  }
}
