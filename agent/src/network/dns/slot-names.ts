import type { WireEndpoint, WireService } from '@skep/wire';

const SLOT_NUMBER = /^[1-9]\d*$/;

/** The slot names `<slot>.<service>` of one service on one network. */
export interface ServiceSlots {
  /** By slot number, or by node ID and node host name for a global service. Empty if no task is eligible. */
  readonly addresses: ReadonlyMap<string, readonly string[]>;
  /** The slot labels of each local task, by its address. A task always finds itself under its own slot name. */
  readonly own: ReadonlyMap<string, readonly string[]>;
}

/** What the slot names need to know about the nodes. */
export interface SlotNodes {
  readonly selfId: string;
  readonly readyIds: ReadonlySet<string>;
  readonly hostnames: ReadonlyMap<string, string>;
}

/**
 * Whether peers find a task that does not serve yet. One that waits for its port may need them before it listens. The managers
 * send the host names of a task only until it has to stop.
 */
export function isStartingPeer(
  { isServing, isAwaitingPort = false, aliases }: WireEndpoint,
  { hasPeerDiscovery = false }: WireService,
): boolean {
  return !isServing && (isAwaitingPort || (hasPeerDiscovery && aliases !== undefined));
}

/** Returns the labels that identify a task's slot, in lower case. Its name is `<service>.<slot or node ID>.<task ID>`. */
export function slotLabelsOf({ taskName, nodeId }: WireEndpoint, nodes: SlotNodes): string[] {
  const slot = taskName.split('.').at(-2) ?? '';
  if (slot !== nodeId) {
    return SLOT_NUMBER.test(slot) ? [slot] : [];
  }
  return [nodeId, nodes.hostnames.get(nodeId) ?? nodeId].map((label) => label.toLowerCase());
}

/**
 * Gives each slot to one task, the same on every node. A task on a ready node precedes one on a node that is not, and a
 * healthy task precedes a starting one, so a start-first update moves the name when the new task is healthy.
 */
export function buildServiceSlots(
  service: WireService,
  members: readonly WireEndpoint[],
  nodes: SlotNodes,
): ServiceSlots {
  const rankOf = ({ nodeId, isServing }: WireEndpoint): number =>
    (nodes.readyIds.has(nodeId) ? 0 : 2) + (isServing ? 0 : 1);
  const addresses = new Map<string, readonly string[]>();
  const own = new Map<string, readonly string[]>();
  for (const member of members.toSorted((a, b) => rankOf(a) - rankOf(b) || (a.id < b.id ? -1 : 1))) {
    const isEligible = member.isServing || isStartingPeer(member, service);
    const labels = slotLabelsOf(member, nodes);
    for (const label of labels.filter((one) => (addresses.get(one) ?? []).length === 0)) {
      addresses.set(label, isEligible ? [member.address] : []);
    }
    if (member.nodeId === nodes.selfId) {
      own.set(member.address, labels);
    }
  }
  return { addresses, own };
}

/**
 * Resolves a slot name for the client at `clientAddress`. Returns undefined if the name is not one. A slot number
 * without a task has no address but exists, so that no upstream resolver supplies a negative answer that clients cache.
 */
export function resolveSlotName(
  slotsByService: Pick<ReadonlyMap<string, ServiceSlots>, 'get'>,
  name: string,
  clientAddress: string,
): readonly string[] | undefined {
  // Both a node's host name and a service's alias can contain dots.
  for (let dot = name.indexOf('.'); dot !== -1; dot = name.indexOf('.', dot + 1)) {
    const label = name.slice(0, dot);
    const slots = slotsByService.get(name.slice(dot + 1));
    if (slots?.own.get(clientAddress)?.includes(label) === true) {
      return [clientAddress];
    }
    if (slots !== undefined && (slots.addresses.has(label) || SLOT_NUMBER.test(label))) {
      return slots.addresses.get(label) ?? [];
    }
  }
  return undefined;
}
