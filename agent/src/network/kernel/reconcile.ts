import { IPV6_FORWARDING } from '../state/naming.ts';
import { deviceOf, isSameObject, keyOf } from './kernel-object.ts';
import type { KernelObject, KernelState } from './kernel-object.ts';

/** One step towards the desired state. */
export interface KernelOp {
  /** `change` updates the existing object of the same key. */
  readonly type: 'add' | 'change' | 'remove';
  readonly object: KernelObject;
}

/** The operations of a pass, in execution order. */
export interface KernelOps {
  /** Applied first, so that no rule refers to a missing object. */
  readonly additions: readonly KernelOp[];
  /** Applied last, when no rule refers to them. */
  readonly removals: readonly KernelOp[];
  /** Desired veth devices that do not exist. Only recreating the container's interface restores them. */
  readonly lostVeths: readonly string[];
}

const ORDER: Readonly<Record<KernelObject['kind'], number>> = {
  link: 0,
  sysctl: 1,
  address: 2,
  neighbour: 3,
  fdb: 4,
  route: 5,
  rule: 6,
  shortcut: 7,
};

/**
 * Compares the desired with the actual state. A recreated device loses its addresses, neighbours and routes, so they
 * are added again. The dependents of a removed device are not removed individually.
 */
export function reconcile(desired: KernelState, actual: KernelState): KernelOps {
  const links = classifyLinks(desired, actual);
  const { additions, lostVeths } = planAdditions(desired, actual, links);
  for (const link of links.recreated.values()) {
    additions.push({ type: 'remove', object: link });
  }
  const removals = [...actual].flatMap(([key, object]): KernelOp[] => {
    if (desired.has(key) || object.kind === 'sysctl' || object.kind === 'shortcut') {
      return [];
    }
    const device = deviceOf(object);
    const isDeletedWithDevice =
      device !== undefined && (links.removed.has(device) || links.recreated.has(device));
    return object.kind === 'link' || !isDeletedWithDevice ? [{ type: 'remove', object }] : [];
  });
  return { additions: sortOps(additions, 1), removals: sortOps(removals, -1), lostVeths: lostVeths.sort() };
}

interface LinkChanges {
  /** Devices that are not desired. */
  readonly removed: ReadonlySet<string>;
  /** Devices that cannot be changed in place and must be recreated. */
  readonly recreated: ReadonlyMap<string, KernelObject>;
  /** Devices that are changed in place. Setting their MAC address deletes even their permanent neighbours. */
  readonly changed: ReadonlySet<string>;
}

function classifyLinks(desired: KernelState, actual: KernelState): LinkChanges {
  const removed = new Set<string>();
  const recreated = new Map<string, KernelObject>();
  const changed = new Set<string>();
  for (const [key, object] of actual) {
    if (object.kind !== 'link') {
      continue;
    }
    const next = desired.get(key);
    if (next === undefined) {
      removed.add(object.name);
    } else if (!canChange(object, next)) {
      recreated.set(object.name, object);
    } else if (object.type !== 'veth' && !isSameObject(object, next)) {
      changed.add(object.name);
    }
  }
  return { removed, recreated, changed };
}

function planAdditions(
  desired: KernelState,
  actual: KernelState,
  { recreated, changed }: LinkChanges,
): { readonly additions: KernelOp[]; readonly lostVeths: string[] } {
  const additions: KernelOp[] = [];
  const lostVeths: string[] = [];
  for (const [key, object] of desired) {
    const device = deviceOf(object) ?? '';
    const isLost = recreated.has(device) || (object.kind === 'neighbour' && changed.has(device));
    const existing = isLost ? undefined : actual.get(key);
    if (existing !== undefined) {
      if (!isSameObject(existing, object)) {
        additions.push({ type: 'change', object });
      }
    } else if (object.kind === 'link' && object.type === 'veth') {
      lostVeths.push(object.name);
    } else {
      additions.push({ type: 'add', object });
    }
  }
  return { additions, lostVeths };
}

/** Whether a link can be changed in place. Its type and tunnel parameters are fixed at creation. */
function canChange(from: KernelObject, to: KernelObject): boolean {
  if (from.kind !== 'link' || to.kind !== 'link' || from.type !== to.type) {
    return false;
  }
  return !(
    from.type === 'vxlan' &&
    to.type === 'vxlan' &&
    (from.vni !== to.vni ||
      from.local !== to.local ||
      from.port !== to.port ||
      from.underlayNetns !== to.underlayNetns)
  );
}

/**
 * IPv6 forwarding is enabled after the other sysctls. It discards routes learned from router advertisements, except on
 * devices that already have `accept_ra=2`.
 */
function isForwarding({ object }: KernelOp): boolean {
  return object.kind === 'sysctl' && object.path === IPV6_FORWARDING;
}

/** A veth may be a port of a bridge, so it follows the other links. */
function isLateOfKind(op: KernelOp): boolean {
  return isForwarding(op) || (op.object.kind === 'link' && op.object.type === 'veth');
}

function sortOps(ops: readonly KernelOp[], direction: 1 | -1): KernelOp[] {
  const rankOf = (op: KernelOp): number =>
    op.type === 'remove' && direction === 1 ? -1 : ORDER[op.object.kind] + (isLateOfKind(op) ? 0.5 : 0);
  return ops
    .map((op) => ({ op, rank: rankOf(op) * direction, key: keyOf(op.object) }))
    .sort((a, b) => a.rank - b.rank || (a.key < b.key ? -1 : 1))
    .map(({ op }) => op);
}
