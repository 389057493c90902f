import { SwarmError } from '@skep/kernel';

import type {
  ContainerEntry,
  ContainerRecord,
  EffectiveConfig,
  EffectiveHealthcheck,
  RunState,
} from './container-record.ts';
import type { StateDb } from './state-db.ts';

/** The stored form of a record, in which absent fields are null. */
type StoredRecord = Omit<ContainerRecord, 'network' | 'effective'> & {
  readonly network: NonNullable<ContainerRecord['network']> | null;
  readonly effective: Omit<EffectiveConfig, 'healthcheck'> & {
    readonly healthcheck: EffectiveHealthcheck | null;
  };
};

function toDisk(record: ContainerRecord): StoredRecord {
  const { network = null, effective } = record;
  return { ...record, network, effective: { ...effective, healthcheck: effective.healthcheck ?? null } };
}

function fromDisk(stored: StoredRecord): ContainerRecord {
  const { network, effective } = stored;
  const healthcheck = effective.healthcheck ?? undefined;
  return { ...stored, network: network ?? undefined, effective: { ...effective, healthcheck } };
}

/** Stores container records. Changes, including name reservations, apply in memory at once and are then persisted. */
export class ContainerStore {
  readonly #db: StateDb;
  readonly #entries = new Map<string, ContainerEntry>();
  readonly #idsByName = new Map<string, string>();

  constructor(db: StateDb) {
    this.#db = db;
    for (const [id, record] of db.load('container')) {
      const entry = { record: fromDisk(record as StoredRecord), health: undefined };
      this.#entries.set(id, entry);
      this.#idsByName.set(entry.record.name, id);
    }
  }

  list(): readonly ContainerEntry[] {
    return [...this.#entries.values()];
  }

  find(id: string): ContainerEntry | undefined {
    return this.#entries.get(id);
  }

  /**
   * Finds a container by ID, name (with or without a leading slash) or unique ID prefix. Errors have Docker's messages.
   */
  resolve(ref: string): ContainerEntry {
    const entry = this.lookUp(ref);
    if (entry === undefined) {
      throw new SwarmError('not_found', `No such container: ${ref}`);
    }
    return entry;
  }

  /** Like {@link resolve}, but returns undefined if there is no match. */
  lookUp(ref: string): ContainerEntry | undefined {
    const name = ref.replace(/^\//, '');
    const exact = this.#entries.get(ref) ?? this.#entries.get(this.#idsByName.get(name) ?? '');
    if (exact !== undefined) {
      return exact;
    }
    const found = /^[0-9a-f]{1,64}$/.test(ref)
      ? [...this.#entries.keys()].filter((id) => id.startsWith(ref))
      : [];
    if (found.length > 1) {
      throw new SwarmError('invalid_argument', `multiple IDs found with provided prefix: ${ref}`);
    }
    return this.#entries.get(found[0] ?? '');
  }

  /** Adds a container. @throws SwarmError `name_conflict` if the name is taken. */
  async add(record: ContainerRecord): Promise<ContainerEntry> {
    this.checkName(record.name);
    const entry = { record, health: undefined };
    this.#entries.set(record.id, entry);
    this.#idsByName.set(record.name, record.id);
    try {
      await this.#db.put('container', record.id, toDisk(record));
    } catch (error: unknown) {
      this.#forget(entry);
      throw error;
    }
    return entry;
  }

  isNameTaken(name: string): boolean {
    return this.#idsByName.has(name);
  }

  async rename(entry: ContainerEntry, name: string): Promise<void> {
    this.checkName(name);
    this.#idsByName.delete(entry.record.name);
    this.#idsByName.set(name, entry.record.id);
    await this.update(entry, { name });
  }

  /** Updates fields of a record. Resolves when the change is durable, or deferred on a full disk. */
  async update(entry: ContainerEntry, change: Partial<ContainerRecord>): Promise<void> {
    entry.record = { ...entry.record, ...change };
    if (this.#entries.has(entry.record.id)) {
      await this.#db.update('container', entry.record.id, toDisk(entry.record));
    }
  }

  async updateState(entry: ContainerEntry, change: Partial<RunState>): Promise<void> {
    await this.update(entry, { state: { ...entry.record.state, ...change } });
  }

  async remove(entry: ContainerEntry): Promise<void> {
    this.#forget(entry);
    await this.#db.remove('container', entry.record.id);
  }

  #forget(entry: ContainerEntry): void {
    this.#entries.delete(entry.record.id);
    if (this.#idsByName.get(entry.record.name) === entry.record.id) {
      this.#idsByName.delete(entry.record.name);
    }
  }

  checkName(name: string): void {
    const holder = this.#idsByName.get(name);
    if (holder !== undefined) {
      throw new SwarmError(
        'name_conflict',
        `Conflict. The container name "/${name}" is already in use by container "${holder}". ` +
          'You have to remove (or rename) that container to be able to reuse that name.',
      );
    }
  }
}
