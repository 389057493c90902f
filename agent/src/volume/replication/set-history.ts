import { randomBytes } from 'node:crypto';

import { Mutex } from '@skep/io/concurrency';
import { SwarmError, isDeepEqual } from '@skep/kernel';

import { describeCopy } from '../../engine/volume/copies/copy-names.ts';
import type { LocalVolumes } from '../../engine/volume/local/local-volumes.ts';
import { createSnapshot } from '../../engine/volume/local/set/btrfs.ts';
import type { Manifest } from '../../engine/volume/local/set/set-record.ts';
import type { StoredSnapshot } from '../../engine/volume/local/set/set-snapshots.ts';
import type { VolumeSet } from '../../engine/volume/local/set/volume-set.ts';

/** How long a new primary keeps the snapshots that let the former primary catch up incrementally. */
const INHERITED_MS = 24 * 3_600_000;

/** The set had the state of `snapshot` at some instant after these times. */
export interface SetState {
  readonly snapshot: StoredSnapshot;
  readonly atMs: number;
  readonly monotonicMs: number;
}

/** The snapshots of a primary: takes them when the set has changed, and deletes those that no node needs. */
export class SetHistory {
  readonly #volumes: LocalVolumes;
  readonly #set: VolumeSet;
  readonly #mutex = new Mutex();
  #state: SetState | undefined;
  /** While the set keeps changing, a check for changes would only add a commit before each snapshot. */
  #isBusy = false;

  constructor(volumes: LocalVolumes, set: VolumeSet) {
    this.#volumes = volumes;
    this.#set = set;
  }

  /** The highest sequence number so far. */
  get sequence(): number {
    const { record, snapshots } = this.#set;
    return Math.max(record.sequence, ...snapshots.list().map(({ manifest }) => manifest.sequence));
  }

  /** Returns a state that the set had at or after a monotonic time. All standbys share it. */
  stateSince(monotonicMs: number, term: number): Promise<SetState> {
    return this.#mutex.run(async () => {
      const known = this.#state;
      const isValid = known !== undefined && this.#latest(term) === known.snapshot;
      this.#state = isValid && known.monotonicMs >= monotonicMs ? known : await this.#observe(term);
      return this.#state;
    });
  }

  /** Records the newest snapshot of a standby. */
  async confirm(nodeId: string, name: string | undefined): Promise<void> {
    const snapshot = this.#set.snapshots.find(name);
    if (snapshot !== undefined && this.#set.record.replicated[nodeId]?.name !== name) {
      const confirmed = { name: snapshot.manifest.name, version: snapshot.version };
      await this.#set.update(({ replicated }) => ({
        replicated: { ...replicated, [nodeId]: confirmed },
        sequence: this.sequence,
      }));
    }
  }

  /** The snapshots that standbys have. */
  bases(): string[] {
    return [...new Set(Object.values(this.#set.record.replicated).map(({ name }) => name))];
  }

  /** When the host's disk is full, only the newest snapshot stays. A standby that is behind then gets a full copy. */
  async prune(): Promise<void> {
    const set = this.#set;
    const isFull = (await set.disk.hostFreeBytes()) === 0;
    await set.snapshots.retain((name) => {
      const { role, promotion, replicated } = set.record;
      if (role.type !== 'primary') {
        return true;
      }
      const manifest = set.snapshots.find(name)?.manifest;
      const awaited = [promotion?.fromNodeId ?? '', ...role.standbyIds].some((id) => !(id in replicated));
      const isInherited =
        promotion !== undefined &&
        (manifest?.sequence ?? Infinity) <= promotion.sequence &&
        Date.now() - promotion.atMs < INHERITED_MS;
      const isNewest =
        role.standbyIds.length > 0 &&
        manifest !== undefined &&
        manifest === this.#latest(role.term)?.manifest;
      return isNewest || (!isFull && ((isInherited && awaited) || this.bases().includes(name)));
    });
  }

  #latest(term: number): StoredSnapshot | undefined {
    return this.#set.snapshots.list().find(({ manifest }) => manifest.term === term);
  }

  async #observe(term: number): Promise<SetState> {
    const set = this.#set;
    const times = { atMs: Date.now(), monotonicMs: performance.now() };
    set.assertWritable();
    const members = await this.#describeMembers();
    const origins = this.#origins();
    const latest = this.#latest(term);
    const isSame = (version: number): boolean =>
      latest?.version === version && isDeepEqual(latest.manifest.members, members);
    if (latest !== undefined && !this.#isBusy && isSame(await set.liveVersion())) {
      return { snapshot: latest, ...times };
    }
    const sequence = this.sequence + 1;
    const name = `${String(term)}-${String(sequence)}-${randomBytes(8).toString('hex')}`;
    const unpin = set.snapshots.pin(name);
    try {
      await set.snapshots.prepare(name);
      await createSnapshot(set.live, set.snapshots.subvolume(name), 'readOnly');
      const after = await this.#describeMembers();
      // A restore during the snapshot would give its files the wrong lineage. A new generation does no harm.
      if (this.#origins() !== origins) {
        throw new SwarmError('unavailable', 'the volumes changed during the snapshot');
      }
      const manifest = { name, term, sequence, atMs: times.atMs, members: after };
      const confirmed = { atMs: times.atMs, localMs: times.atMs };
      const snapshot = await set.snapshots.save({ manifest, confirmed });
      this.#isBusy = !isSame(snapshot.version);
      return { snapshot, ...times };
    } finally {
      unpin();
    }
  }

  /** Changes when a member comes or goes, or its files are replaced. */
  #origins(): string {
    return JSON.stringify(
      this.#set.members.map(({ name }) => [name, this.#volumes.copies.get(name)?.origin]),
    );
  }

  /** @throws SwarmError `failed_precondition` if the data of a member is missing or is being replaced. */
  async #describeMembers(): Promise<Manifest['members']> {
    const members: Manifest['members'] = [];
    if (this.#set.members.length === 0) {
      throw new SwarmError('failed_precondition', 'the volume set has no volumes on this node');
    }
    for (const { name } of this.#set.members) {
      const copy = await this.#volumes.copies.update(name, { isPoll: true });
      if (copy === undefined || copy.problem !== undefined) {
        throw new SwarmError('failed_precondition', copy?.problem ?? `${describeCopy(name)} has no lineage`);
      }
      const { dataId, clock, owner } = copy.state.lineage;
      members.push({
        name,
        labels: { ...this.#volumes.record(name)?.labels },
        dataId,
        clock,
        ...(owner && { owner }),
      });
    }
    return members;
  }
}
