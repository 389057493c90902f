import { Mutex } from '@skep/io/concurrency';
import { SwarmError, defined, errorMessage, isDeepEqual } from '@skep/kernel';
import { isDataDirectory } from '@skep/model';
import type { SetRole, SetStatus } from '@skep/wire';

import type { Engine } from '../../engine/engine.ts';
import { demote, promote, type PromoteRequest } from '../../engine/volume/local/set/set-roles.ts';
import { READ_ONLY, type VolumeSet } from '../../engine/volume/local/set/volume-set.ts';
import { withContainersStopped } from './set-containers.ts';
import { SetPrimary } from './set-primary.ts';
import { SetStandby, type StandbyPorts } from './set-standby.ts';

export interface ReplicaPorts extends StandbyPorts {
  readonly engine: Pick<Engine, 'volumes' | 'containers'>;
  /** Runs `work`, and reports no intermediate state of the volumes to the leader. */
  readonly withholding: <T>(names: readonly string[], work: () => Promise<T>) => Promise<T>;
}

const DISK_FULL = 'the disk of the node is full; free some space';

/** This node's part in one volume set. It follows the stored role. */
export class SetReplica {
  readonly primary: SetPrimary;
  readonly standby: SetStandby;
  readonly #set: VolumeSet;
  readonly #ports: ReplicaPorts;
  /** Orders the changes of role. */
  readonly #mutex = new Mutex();
  #isClosed = false;
  #maintenance: Promise<void> | undefined;
  #maintenanceError: string | undefined;

  constructor(set: VolumeSet, ports: ReplicaPorts) {
    this.#set = set;
    this.#ports = ports;
    this.primary = new SetPrimary(ports.engine.volumes, set);
    this.standby = new SetStandby(set, ports);
  }

  start(): Promise<void> {
    return this.#mutex.run(() => this.#follow());
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#maintenance;
    await this.#mutex.run(async () => {
      await this.primary.disconnect();
      await (this.#set.record.role.type === 'standby'
        ? this.standby.close()
        : this.standby.follow(undefined));
    });
  }

  configure(revision: number, role: SetRole): Promise<void> {
    return this.#mutex.run(async () => {
      this.#checkRevision(revision);
      try {
        await (role.type === 'primary' ? this.#becomePrimary(revision, role) : this.#giveUp(revision, role));
      } finally {
        await this.#follow();
      }
    });
  }

  /** Ends replication, and accepts any revision from now on. The data stays. */
  leaveCluster(): Promise<void> {
    return this.#mutex.run(async () => {
      await this.#set.update(({ role }) => ({
        revision: 0,
        role: role.type === 'primary' ? { ...role, standbyIds: [] } : { type: role.type },
      }));
      await Promise.all([this.primary.disconnect(), this.#follow()]);
    });
  }

  /** Returns the time of the promoted state. */
  promote(request: PromoteRequest): Promise<number> {
    const set = this.#set;
    const names = request.volumes.map(({ name }) => name);
    return this.#mutex.run(async () => {
      this.#checkRevision(request.revision);
      const { role, promotion } = set.record;
      if (role.type === 'primary' && promotion?.transferId === request.transferId) {
        await this.#ports.withholding(names, () => this.#repeatPromotion(request));
        return promotion.stateAtMs;
      }
      if (role.type !== 'standby') {
        throw notStandby(set.id);
      }
      try {
        await this.standby.follow(undefined);
        await set.ensureMounted();
        const snapshot = this.standby.snapshot();
        if (snapshot === undefined) {
          throw new SwarmError(
            'failed_precondition',
            `the standby of volume set ${set.id} has no complete snapshot`,
          );
        }
        const { manifest, atMs: stateAtMs } = snapshot;
        const { volumes } = this.#ports.engine;
        await this.#ports.withholding(names, () => promote(volumes, set, request, { manifest, stateAtMs }));
        this.#ports.log.info({ setId: set.id, stateAtMs }, 'promoted a standby');
        return stateAtMs;
      } finally {
        await this.#follow();
      }
    });
  }

  /** Applies the size limit, frees space, and recovers from write errors. Never rejects. */
  maintain(): Promise<void> {
    this.#maintenance ??= this.#maintain()
      .then(
        () => undefined,
        (error: unknown) => errorMessage(error),
      )
      .then((message) => {
        if (message !== undefined && message !== this.#maintenanceError) {
          this.#ports.log.warn({ setId: this.#set.id, err: message }, 'failed to maintain a volume set');
        }
        this.#maintenanceError = message;
        this.#maintenance = undefined;
      });
    return this.#maintenance;
  }

  async status(): Promise<SetStatus> {
    const { id: setId, members, record } = this.#set;
    const isStandby = members.length === 0;
    const { error, ...space } = await this.#inspectDisk().catch((cause: unknown) => ({
      error: errorMessage(cause),
    }));
    const roleError = isStandby ? (this.standby.error ?? (await this.#obstacle())) : this.primary.error;
    const found = isStandby ? this.standby.snapshot() : undefined;
    return defined<SetStatus>({
      setId,
      revision: record.revision,
      role: isStandby ? 'standby' : 'primary',
      snapshot: found && { volumes: found.volumes, term: found.term, atMs: found.atMs, ageMs: found.ageMs },
      receivedBytes: this.standby.receivedBytes,
      ...space,
      error:
        error ??
        this.#ports.engine.volumes.members.failureOf(this.#set) ??
        roleError ??
        this.#maintenanceError,
    });
  }

  async #inspectDisk(): Promise<Pick<SetStatus, 'usedBytes' | 'freeBytes' | 'error'>> {
    const { disk, quota, record } = this.#set;
    if (!(await this.#set.isReady())) {
      return {
        error: this.#ports.engine.volumes.members.failureOf(this.#set) ?? 'the volume set is not mounted',
      };
    }
    const sizeBytes = record.role.type === 'primary' ? record.role.sizeBytes : undefined;
    const hostFreeBytes = await disk.hostFreeBytes();
    const usedBytes =
      (sizeBytes === undefined ? undefined : await quota.usedBytes()) ?? (await disk.usedBytes());
    const freeBytes = Math.max(0, Math.min(hostFreeBytes, (sizeBytes ?? Infinity) - (usedBytes ?? 0)));
    const fullError = hostFreeBytes === 0 ? DISK_FULL : undefined;
    return { usedBytes, freeBytes, error: disk.isReadOnly() ? READ_ONLY : fullError };
  }

  /** Why a promotion would fail. The leader knows about the named volumes of each node, but not about its paths. */
  async #obstacle(): Promise<string | undefined> {
    const { members } = this.#ports.engine.volumes;
    try {
      for (const path of this.standby.snapshot()?.volumes.filter((name) => isDataDirectory(name)) ?? []) {
        if ((await members.plan(path)).hasData) {
          return `directory ${path} has other files on this node, so the standby cannot be promoted; move them away`;
        }
      }
      return undefined;
    } catch (error) {
      return errorMessage(error);
    }
  }

  #checkRevision(revision: number): void {
    if (revision < this.#set.record.revision) {
      const message = `the roles of volume set ${this.#set.id} have changed since this request was made`;
      throw new SwarmError('failed_precondition', message);
    }
  }

  #follow(): Promise<void> {
    const { role } = this.#set.record;
    return this.standby.follow(role.type === 'standby' && !this.#isClosed ? role.from : undefined);
  }

  async #becomePrimary(revision: number, role: Extract<SetRole, { type: 'primary' }>): Promise<void> {
    const set = this.#set;
    if (set.members.length === 0) {
      throw noMembers(set.id);
    }
    const isNewRole = !isDeepEqual(set.record.role, role);
    if (isNewRole || revision !== set.record.revision) {
      await set.update(({ replicated }) => ({
        revision,
        role,
        sequence: this.primary.sequence,
        replicated: Object.fromEntries(
          Object.entries(replicated).filter(([id]) => role.standbyIds.includes(id)),
        ),
      }));
    }
    if (isNewRole) {
      await this.primary.disconnect();
      await this.#maintenance;
      // A limit that cannot be applied shows in the status, and does not keep the set from being replicated.
      await this.maintain();
    }
  }

  async #giveUp(revision: number, role: Exclude<SetRole, { type: 'primary' }>): Promise<void> {
    const set = this.#set;
    const { volumes } = this.#ports.engine;
    const names = set.members.map(({ name }) => name);
    if (names.length > 0) {
      const { withholding } = this.#ports;
      const kept = await withholding(names, () => demote(volumes, set, { role, revision }, withholding));
      if (kept.length > 0) {
        this.#ports.log.warn(
          { setId: set.id, volumes: kept },
          'kept the unreplicated writes of a former primary',
        );
      }
    } else if (revision !== set.record.revision || !isDeepEqual(set.record.role, role)) {
      await (role.type === 'none' ? this.standby.follow(undefined) : undefined);
      await set.update(() => ({ revision, role }));
    } else {
      return;
    }
    await this.primary.disconnect();
    await volumes.sets.tidy(set);
  }

  async #repeatPromotion({ revision, volumes: promoted }: PromoteRequest): Promise<void> {
    const { members, copies } = this.#ports.engine.volumes;
    await members.finish(this.#set);
    if (revision > this.#set.record.revision) {
      for (const { name, mark } of promoted) {
        await (mark && copies.mark(name, mark));
      }
      await this.#set.update(() => ({ revision }));
    }
  }

  async #maintain(): Promise<void> {
    const set = this.#set;
    const { engine, log } = this.#ports;
    if (this.#isClosed || !(await set.isReady())) {
      return;
    }
    if (set.disk.isImage && set.disk.isReadOnly()) {
      if ((await set.disk.hostFreeBytes()) > 0) {
        log.warn({ setId: set.id }, 'mounting a volume set again after a write error');
        const names = set.record.entries.map(({ name }) => name);
        await withContainersStopped(engine, names, async () => {
          await this.primary.disconnect();
          await set.lock.run(() => set.remount());
          await engine.volumes.members.finish(set);
        });
      }
      return;
    }
    await set.lock.run(() => set.applyLimit());
    if (set.record.garbage.length > 0 || set.members.length === 0) {
      await engine.volumes.sets.tidy(set);
    }
    if (engine.volumes.sets.get(set.id) === set) {
      await (set.members.length > 0 ? this.primary.prune() : undefined);
      await set.maintain();
    }
  }
}

export const notStandby = (setId: string): SwarmError =>
  new SwarmError('failed_precondition', `this node is not a standby of volume set ${setId}`);

export const noMembers = (setId: string): SwarmError =>
  new SwarmError(
    'failed_precondition',
    `this node has no volumes of volume set ${setId}, so it cannot be its primary`,
  );
