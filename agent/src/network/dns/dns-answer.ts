import { formatIp } from '@skep/kernel';
import { DEFAULT_PROJECT, qualifiedName, shortName } from '@skep/model';

import type { Link } from '../../engine/api/link.ts';
import type { LocalAttachment } from '../state/state.ts';
import type { NameIndex, NetworkNames } from './dns-names.ts';
import { resolveSlotName } from './slot-names.ts';

/** How the embedded DNS server handles one question from a container. */
export type DnsDecision =
  /** A local name. The addresses are of one family, and empty if the name has no record of the requested type. */
  | { readonly type: 'addresses'; readonly addresses: readonly string[] }
  | { readonly type: 'pointer'; readonly name: string }
  /** An unknown name, for the upstream resolvers. */
  | { readonly type: 'forward' };

export interface DnsQuestion {
  readonly name: string;
  /** `A`, `AAAA`, `PTR`... */
  readonly type: string;
}

export interface DnsView {
  readonly index: NameIndex;
  /**
   * The client's attachments. An earlier network takes precedence, and link aliases take precedence over other names.
   */
  readonly attachments: readonly (Pick<LocalAttachment, 'networkId' | 'links'> & {
    readonly address?: string;
  })[];
  /** The client's project, whose names need no prefix. */
  readonly project?: string;
  /** Rotates the address list (round-robin DNS), for clients that use only the first address. */
  readonly rotation: number;
}

/**
 * Decides the answer to one question. Names are case-insensitive, and `name.network` works for the container's
 * networks. A local name is never forwarded, whatever the record type.
 */
export function decideDns(question: DnsQuestion, view: DnsView): DnsDecision {
  const name = question.name.toLowerCase().replace(/\.$/, '');
  if (question.type === 'PTR') {
    return decidePointer(name, view);
  }
  const found = lookUp(name, view);
  if (found === undefined) {
    return { type: 'forward' };
  }
  return { type: 'addresses', addresses: recordsOf(found, question.type, view) };
}

function recordsOf(found: FoundName, type: string, view: DnsView): readonly string[] {
  const { index, rotation } = view;
  const { network, key, self, slot } = found;
  switch (type) {
    case 'A':
    case 'ANY':
      return [
        ...new Set([
          ...(self === undefined ? [] : [self]),
          ...rotate(slot ?? network.addresses.get(key) ?? network.hostnames.get(key) ?? [], rotation),
        ]),
      ];
    case 'AAAA': {
      const mapping = index.dualStacks.get(network.id);
      return mapping === undefined
        ? rotate(network.ipv6Addresses.get(key) ?? [], rotation)
        : recordsOf(found, 'A', view).flatMap((address) => mapping.toIpv6(address) ?? []);
    }
    default:
      return [];
  }
}

function decidePointer(name: string, view: DnsView): DnsDecision {
  const queried = addressOfPointer(name);
  if (queried === undefined) {
    return { type: 'forward' };
  }
  for (const { networkId } of view.attachments) {
    const network = view.index.networks.get(networkId);
    const address = view.index.dualStacks.get(networkId)?.toIpv4(queried) ?? queried;
    const found = network?.reverse.get(address);
    if (network !== undefined && found !== undefined) {
      return { type: 'pointer', name: slotNameOf(address, network, view) ?? `${found}.${network.name}` };
    }
  }
  return { type: 'forward' };
}

/** Returns the first slot name that leads this client back to the address, as applications that verify peers require. */
function slotNameOf(address: string, network: NetworkNames, view: DnsView): string | undefined {
  const names = network.reverseSlots.get(address) ?? [];
  return [...names, ...names.map((name) => `${name}.${network.name.toLowerCase()}`)].find((name) => {
    const found = lookUp(name, view);
    return found !== undefined && recordsOf(found, 'A', view).includes(address);
  });
}

/** Parses the address in a reverse lookup name (RFC 1035 3.5, RFC 3596 2.5). */
function addressOfPointer(name: string): string | undefined {
  const v4 = /^(\d{1,3})\.(\d{1,3})\.(\d{1,3})\.(\d{1,3})\.in-addr\.arpa$/.exec(name);
  if (v4 !== null) {
    return v4.slice(1).reverse().join('.');
  }
  const v6 = /^((?:[0-9a-f]\.){32})ip6\.arpa$/.exec(name);
  const digits = v6?.[1]?.split('.').reverse().join('');
  return digits === undefined ? undefined : formatIp({ family: 6, value: BigInt(`0x${digits}`) });
}

/** The network and key under which a name was found. */
interface FoundName {
  readonly network: NetworkNames;
  readonly key: string;
  /** The client's own address, when it is a starting task and the name lists the tasks of its service. */
  readonly self: string | undefined;
  /** The address of a slot name, if it has one. */
  readonly slot?: readonly string[];
}

function lookUp(name: string, view: DnsView): FoundName | undefined {
  const { project = DEFAULT_PROJECT } = view;
  const scopes = view.attachments.flatMap(({ networkId, links = [], address = '' }) => {
    const network = view.index.networks.get(networkId);
    return network === undefined ? [] : [{ network, links, address, name }];
  });
  const qualified = scopes.flatMap((scope) => {
    const full = scope.network.name.toLowerCase();
    const suffix = [`.${full}`, `.${shortName(project, full)}`].find((each) => name.endsWith(each));
    return suffix === undefined ? [] : [{ ...scope, name: name.slice(0, -suffix.length) }];
  });
  const written = [...scopes, ...qualified];
  // The client's own project comes first, because a shared network can have another service with the short name.
  const own = written.flatMap((scope) =>
    inProject(project, scope.name).map((each) => ({ ...scope, name: each })),
  );
  const candidates = [...own, ...written];
  for (const { network, links, address, name: candidateName } of candidates) {
    const key = keyIn(network, links, candidateName);
    if (key !== undefined) {
      return { network, key, self: network.ownNames.get(address)?.includes(key) ? address : undefined };
    }
  }
  const host = candidates.find((candidate) => candidate.network.hostnames.get(candidate.name) !== undefined);
  if (host !== undefined) {
    return { network: host.network, key: host.name, self: undefined };
  }
  for (const { network, address, name: key } of candidates) {
    const slot = resolveSlotName(network.slots, key, address);
    if (slot !== undefined) {
      return { network, key, self: undefined, slot };
    }
  }
  return undefined;
}

/** Returns what a name can mean in a project: a service or a task, or a service after `tasks.` or a slot. */
function inProject(project: string, name: string): string[] {
  if (project === DEFAULT_PROJECT) {
    return [];
  }
  const start = name.indexOf('.') + 1;
  return [...new Set([0, start])].map((at) => name.slice(0, at) + qualifiedName(project, name.slice(at)));
}

/** A link alias exists even if its target does not. */
function keyIn(network: NetworkNames, links: readonly Link[], name: string): string | undefined {
  const link = links.find(({ alias }) => alias.toLowerCase() === name);
  return link?.target.toLowerCase() ?? (network.addresses.get(name) === undefined ? undefined : name);
}

function rotate(addresses: readonly string[], rotation: number): readonly string[] {
  if (addresses.length < 2) {
    return addresses;
  }
  const start = rotation % addresses.length;
  return [...addresses.slice(start), ...addresses.slice(0, start)];
}
