import { defined, isDeepEqual } from '@skep/kernel';
import {
  isTransferActive,
  volumeIdOf,
  liveSpecs,
  type Service,
  type Volume,
  type VolumeClaim,
  type VolumeTransfer,
  type VolumeUser,
} from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import { isAwaitingMove } from '../../core/commands/find-move.ts';
import { claimsOf, type NodeIdentity, type SlotSpec } from '../../core/tasks/claims.ts';
import { nodeTitle } from '../../core/tasks/node-name.ts';
import { isActive } from '../../core/tasks/slot.ts';

export const isSameUser = (a: VolumeUser, b: VolumeUser): boolean =>
  a.service === b.service && a.slot === b.slot;

export const hasUser = ({ users = [] }: Volume, user: VolumeUser): boolean =>
  users.some((each) => isSameUser(each, user));

/** Whether a task may start without its data while the data's node is unavailable. */
export function isFailoverEnabled(tx: ReadTx): boolean {
  const cluster = tx.cluster();
  return cluster?.volumeFailover === true && cluster.recovery === undefined;
}

type CopyGroups = Readonly<Record<'byCopyId' | 'byDataId', ReadonlyMap<string | undefined, Volume[]>>>;

/**
 * The volume records of one transaction, by name. New bindings stay in the index until {@link write}, so a plan can use
 * the scheduler's rules without changing the store. Each name is read on first use.
 */
export class VolumeIndex {
  readonly tx: ReadTx;
  readonly #copies = new Map<string, Map<string, Volume>>();
  readonly #groups = new Map<string, CopyGroups>();
  readonly #services = new Map<string, readonly Service[]>();
  /** By volume name, the nodes whose copy has changed since {@link takeChanged} returned it. */
  readonly #changedNodes = new Map<string, Set<string>>();
  #transfers: readonly VolumeTransfer[] | undefined;
  readonly #changed = new Map<string, Volume>();
  /** Slots that were bound through this index; in a plan they have no task. */
  readonly #boundSlots = new Set<string>();

  constructor(tx: ReadTx) {
    this.tx = tx;
  }

  /** Returns the copies of a volume, sorted by node ID. */
  copies(name: string): Volume[] {
    const copies = [...this.#byNode(name).values()];
    return copies.filter(({ nodeId }) => nodeId !== '').sort((a, b) => (a.nodeId < b.nodeId ? -1 : 1));
  }

  /** Like {@link copies}, for those that were last reported with a copy ID. */
  copiesById(name: string, copyId: string): readonly Volume[] {
    return this.#groupsOf(name).byCopyId.get(copyId) ?? [];
  }

  /** Like {@link copies}, for those that were last reported with a data ID. */
  copiesOfData(name: string, dataId: string): readonly Volume[] {
    return this.#groupsOf(name).byDataId.get(dataId) ?? [];
  }

  copyOn(nodeId: string, name: string): Volume | undefined {
    return nodeId === '' ? undefined : this.#byNode(name).get(nodeId);
  }

  /** Returns the copies of a volume that have changed since the last call. The first call returns all. */
  takeChanged(name: string): Volume[] {
    const nodeIds = this.#changedNodes.get(name);
    this.#changedNodes.set(name, new Set());
    return nodeIds === undefined
      ? this.copies(name)
      : [...nodeIds].flatMap((id) => this.copyOn(id, name) ?? []);
  }

  /** Whether a name has any record, including the marker that no node has it. */
  isKnown(name: string): boolean {
    return this.#byNode(name).size > 0;
  }

  /** Returns the copies that a claim can refer to. A name with a node template expands differently on each node. */
  copiesFor(service: Service, task: SlotSpec, claim: VolumeClaim): Volume[] {
    if (!claim.isPerNode) {
      return this.copies(claim.name);
    }
    const stored = this.tx.find('volume', 'user', service.spec.name);
    const names = new Set([...stored, ...this.#changed.values()].map(({ name }) => name));
    const all = [...names].flatMap((name) => [...this.#byNode(name).values()]);
    return all.filter(
      (copy) =>
        copy.users?.some((user) => user.service === service.spec.name) === true &&
        claimsOf(service, task, this.#identity(copy)).some(
          ({ mount, name }) => mount === claim.mount && name === copy.name,
        ),
    );
  }

  /** The services that mount a volume in their first slot. */
  servicesOf(name: string): readonly Service[] {
    const services = this.#services.get(name) ?? this.tx.find('service', 'volume', name);
    this.#services.set(name, services);
    return services;
  }

  /** The services that are bound to a copy and still mount it. */
  boundServices(copy: Volume): Service[] {
    const found = new Set<Service>();
    for (const user of copy.users ?? []) {
      const service = this.tx.byName('service', user.service);
      if (service !== undefined && !found.has(service) && this.mounts(service, user.slot, copy)) {
        found.add(service);
      }
    }
    return [...found];
  }

  /** Whether a slot mounts a copy under the current or the last good spec of its service. */
  mounts(service: Service, slot: number, copy: Volume): boolean {
    const claims = liveSpecs(service).flatMap((spec) =>
      claimsOf({ ...service, spec }, { spec: spec.task, slot }, this.#identity(copy)),
    );
    return claims.some(({ name }) => name === copy.name);
  }

  /** Whether a slot has a task that should run. */
  isSlotLive(service: Service, slot: number): boolean {
    return (
      this.#boundSlots.has(`${service.id}/${String(slot)}`) ||
      this.tx.tasksBySlot(service.id, slot).some(isActive)
    );
  }

  activeTransfers(): readonly VolumeTransfer[] {
    this.#transfers ??= this.tx
      .list('volumeTransfer')
      .filter((transfer) => isTransferActive(transfer) || isAwaitingMove(this.tx, transfer));
    return this.#transfers;
  }

  /** Binds a slot to the copy on a node, and to no other copy of that name. A global service has one on each node. */
  bind(service: Service, slot: number, { name, nodeId }: Pick<Volume, 'name' | 'nodeId'>): void {
    const user = { service: service.spec.name, slot };
    this.#boundSlots.add(`${service.id}/${String(slot)}`);
    const target = this.#byNode(name).get(nodeId) ?? this.#newCopy(name, nodeId);
    if (!hasUser(target, user)) {
      // The slot replaces one that no longer exists. Otherwise a scale-up would bind both to this copy.
      const users = target.users ?? [];
      const vacated = users.find(
        (each) => each.service === user.service && !this.isSlotLive(service, each.slot),
      );
      this.#set({ ...target, users: [...users.filter((each) => each !== vacated), user] });
    }
    if (slot > 0) {
      const others = this.copies(name).filter((copy) => copy.nodeId !== nodeId && hasUser(copy, user));
      others.forEach((copy) => this.unbind(copy, user));
    }
  }

  unbind(copy: Volume, user: VolumeUser): void {
    const current = this.#byNode(copy.name).get(copy.nodeId) ?? copy;
    this.#set({ ...current, users: (current.users ?? []).filter((each) => !isSameUser(each, user)) });
  }

  write(tx: WriteTx): void {
    for (const copy of this.#changed.values()) {
      const stored = tx.get('volume', copy.id);
      if (stored === undefined) {
        tx.create('volume', defined(copy));
      } else if (!isDeepEqual(stored.users, copy.users)) {
        tx.patch('volume', copy.id, { users: copy.users });
      }
    }
    this.#changed.clear();
  }

  #identity({ nodeId, nodeName }: Volume): NodeIdentity {
    return { id: nodeId, hostname: this.tx.get('node', nodeId)?.description?.hostname ?? nodeName };
  }

  #newCopy(name: string, nodeId: string): Volume {
    const meta = { id: volumeIdOf(nodeId, name), version: 0, createdAtMs: 0, updatedAtMs: 0 };
    return { ...meta, name, nodeId, nodeName: nodeTitle(this.tx, nodeId) };
  }

  #set(copy: Volume): void {
    this.#byNode(copy.name).set(copy.nodeId, copy);
    this.#groups.delete(copy.name);
    this.#changed.set(copy.id, copy);
    this.#changedNodes.get(copy.name)?.add(copy.nodeId);
  }

  #groupsOf(name: string): CopyGroups {
    let groups = this.#groups.get(name);
    if (groups === undefined) {
      const copies = this.copies(name);
      groups = {
        byCopyId: Map.groupBy(copies, ({ observed }) => observed?.copyId),
        byDataId: Map.groupBy(copies, ({ observed }) => observed?.lineage?.dataId),
      };
      this.#groups.set(name, groups);
    }
    return groups;
  }

  #byNode(name: string): Map<string, Volume> {
    const copies =
      this.#copies.get(name) ??
      new Map(this.tx.find('volume', 'name', name).map((copy) => [copy.nodeId, copy]));
    this.#copies.set(name, copies);
    return copies;
  }
}
