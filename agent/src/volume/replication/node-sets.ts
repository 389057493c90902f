import { randomBytes } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { join } from 'node:path';

import { KeyedMutex, Mutex } from '@skep/io/concurrency';
import { defined, errorMessage, poll, type Timers } from '@skep/kernel';
import { isDataDirectory } from '@skep/model';
import type { HostResponse, SetStatus, VolumeSetRequest } from '@skep/wire';

import { createSnapshot } from '../../engine/volume/local/set/btrfs.ts';
import { directoryNameOf, type VolumeSet } from '../../engine/volume/local/set/volume-set.ts';
import type { InstantCopy } from '../sync/snapshot.ts';
import { HEADERS, PATH_PREFIX, encodeError } from '../transfer/transfer-protocol.ts';
import { SETS_PATH } from './replication-protocol.ts';
import { notServed } from './set-primary.ts';
import { SetReplica, noMembers, notStandby, type ReplicaPorts } from './set-replica.ts';

const MAINTENANCE_MS = 4_000;

export const SETS_PREFIX = `${PATH_PREFIX}${SETS_PATH}/`;

interface NodeSetsPorts extends ReplicaPorts {
  readonly port: () => Promise<number | undefined>;
  readonly timers: Timers;
}

/** The volumes of a task that belong into one set. */
export interface SetClaims {
  readonly names: readonly string[];
  readonly sizeBytes: number | undefined;
}

const isActive = (set: VolumeSet): boolean => set.members.length > 0 || set.record.role.type === 'standby';

/** The volume sets of this node as part of a cluster: the leader's requests, replication, and new members. */
export class NodeSets {
  readonly #ports: NodeSetsPorts;
  readonly #replicas = new WeakMap<VolumeSet, SetReplica>();
  readonly #requests = new KeyedMutex();
  /** Tasks that share a volume must choose the same set. */
  readonly #joining = new Mutex();
  #stopMaintenance: () => void = () => undefined;

  constructor(ports: NodeSetsPorts) {
    this.#ports = ports;
  }

  start(): void {
    const maintain = (): void => this.#all().forEach((replica) => void replica.maintain());
    this.#all().forEach((replica) => void replica.start());
    maintain();
    this.#stopMaintenance = poll(this.#ports.timers, MAINTENANCE_MS, maintain);
  }

  /** Ends replication. The sets stay mounted. */
  async stop(): Promise<void> {
    this.#stopMaintenance();
    await Promise.allSettled(this.#all().map((replica) => replica.close()));
  }

  async leaveCluster(): Promise<void> {
    await Promise.allSettled(this.#all().map((replica) => replica.leaveCluster()));
  }

  /** The sets of which this node is the primary or a standby. */
  ids(): string[] {
    return this.#sets()
      .filter(isActive)
      .map(({ id }) => id)
      .toSorted();
  }

  async handle(request: VolumeSetRequest): Promise<HostResponse<VolumeSetRequest['ask']>> {
    switch (request.ask) {
      case 'inspectSets':
        return this.#inspect();
      case 'configureSet':
        await this.#requests.run(request.setId, () => this.#configure(request));
        return defined({ port: await this.#ports.port() });
      case 'syncSet':
        return this.#existing(request.setId).standby.sync(request.passId);
      case 'promoteSet':
        return { stateAtMs: await this.#existing(request.setId).promote(request) };
    }
  }

  async serve(nodeId: string, request: IncomingMessage, response: ServerResponse): Promise<void> {
    const [setId = '', resource] = (request.url ?? '').slice(SETS_PREFIX.length).split('/');
    const set = this.#ports.engine.volumes.sets.get(setId);
    try {
      if (set === undefined || request.method !== 'POST' || resource !== 'poll') {
        throw notServed();
      }
      await this.#replicaOf(set).primary.serve(nodeId, request, response);
    } catch (error) {
      if (response.headersSent) {
        response.addTrailers({ [HEADERS.error]: encodeError(error) });
      } else {
        response.writeHead(503, { [HEADERS.error]: encodeError(error) });
      }
    }
    response.end();
  }

  /**
   * Runs a step of a task. Before and after it, the task's volumes join a set if they exist and are empty. The leader
   * does not see them in between, so it starts no conversion.
   */
  async whileJoining<T>(claims: SetClaims, step: () => Promise<T>): Promise<T> {
    const { sets, copies } = this.#ports.engine.volumes;
    const plain = claims.names.filter((name) => sets.setIdOf(name) === undefined);
    if (plain.length === 0 || plain.some((name) => copies.get(name)?.hadData === true)) {
      return step();
    }
    return this.#ports.withholding(plain, async () => {
      await this.#join(claims);
      const result = await step();
      await this.#join(claims);
      return result;
    });
  }

  /** Returns how to copy the volumes at one instant without a freeze, if all are members of one set. */
  instantCopyOf(names: readonly string[]): (() => Promise<InstantCopy>) | undefined {
    const { sets } = this.#ports.engine.volumes;
    const [id, ...others] = new Set(names.map((name) => sets.setIdOf(name)));
    const set = id === undefined || others.length > 0 ? undefined : sets.get(id);
    return set && (() => this.#copy(set));
  }

  async #copy({ snapshots, live }: VolumeSet): Promise<InstantCopy> {
    const name = `backup-${randomBytes(8).toString('hex')}`;
    const unpin = snapshots.pin(name);
    const release = (): Promise<void> => snapshots.remove(name).finally(unpin);
    try {
      await snapshots.prepare(name);
      await createSnapshot(live, snapshots.subvolume(name), 'readOnly');
    } catch (error) {
      await release().catch(() => undefined);
      throw error;
    }
    return { rootOf: (volume) => join(snapshots.subvolume(name), directoryNameOf(volume)), release };
  }

  /** Never rejects: the task then runs on plain volumes, and the leader's conversion reports the cause. */
  async #join({ names, sizeBytes }: SetClaims): Promise<void> {
    const { volumes } = this.#ports.engine;
    const exists = async (name: string): Promise<boolean> =>
      isDataDirectory(name)
        ? ((await volumes.directories.paths.inspectLocal(name)) ?? undefined) !== undefined
        : volumes.copies.isTracked(name);
    try {
      await this.#joining.run(async () => {
        const plain = names.filter((name) => volumes.sets.locate(name) === undefined);
        if (plain.length > 0 && (await Promise.all(plain.map(exists))).every(Boolean)) {
          await Promise.all(
            plain.filter((name) => isDataDirectory(name)).map((path) => volumes.directories.track(path)),
          );
          const setId = names.map((name) => volumes.sets.setIdOf(name)).find((id) => id !== undefined);
          await volumes.members.addEmpty(setId ?? randomBytes(12).toString('hex'), plain, sizeBytes);
        }
      });
    } catch (error) {
      this.#ports.log.warn(
        { volumes: names, err: errorMessage(error) },
        'failed to put new volumes into a set',
      );
    }
  }

  #inspect(): Promise<SetStatus[]> {
    const active = this.#sets().filter(isActive);
    return Promise.all(active.map((set) => this.#replicaOf(set).status()));
  }

  async #configure({
    setId,
    revision,
    role,
  }: Extract<VolumeSetRequest, { ask: 'configureSet' }>): Promise<void> {
    const { sets } = this.#ports.engine.volumes;
    if (sets.get(setId) === undefined && role.type === 'standby') {
      await sets.withSet(setId, async (set) => {
        await set.mount();
        await set.update(() => ({ role: { type: 'standby' } }));
      });
    }
    const set = sets.get(setId);
    if (set === undefined && role.type === 'primary') {
      throw noMembers(setId);
    }
    await (set && this.#replicaOf(set).configure(revision, role));
    sets.notify();
  }

  #existing(setId: string): SetReplica {
    const set = this.#ports.engine.volumes.sets.get(setId);
    if (set === undefined) {
      throw notStandby(setId);
    }
    return this.#replicaOf(set);
  }

  #sets(): VolumeSet[] {
    return this.#ports.engine.volumes.sets.list();
  }

  #all(): SetReplica[] {
    return this.#sets().map((set) => this.#replicaOf(set));
  }

  #replicaOf(set: VolumeSet): SetReplica {
    const replica = this.#replicas.get(set) ?? new SetReplica(set, this.#ports);
    this.#replicas.set(set, replica);
    return replica;
  }
}
