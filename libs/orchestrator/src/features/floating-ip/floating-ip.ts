import {
  SwarmError,
  defined,
  formatIp,
  formatPrefix,
  isDeepEqual,
  lastOf,
  parseIp,
  tryParseJson,
  type IpAddress,
} from '@skep/kernel';
import type { Node } from '@skep/model';
import {
  SERVER_ID_LABEL,
  SERVER_ID_PLACEHOLDER,
  type FloatingIp,
  type FloatingIpHook,
  type MemberState,
} from '@skep/model/floating-ip';
import { dataPathAddressOf, otherAddressesOf } from '@skep/model/node-addresses';
import type { ReadTx, WriteTx } from '@skep/store';

import { changedFromOf, invalidField } from '../../core/commands/env.ts';
import { requireCluster } from '../../core/commands/resolve.ts';
import { nameOfNode, nodeTitle } from '../../core/tasks/node-name.ts';
import { attachmentTo, hostNetworksOf, planMembers, proxyNodesOf } from './members.ts';

/** @throws SwarmError `invalid_argument` with the field, `failed_precondition` without a proxy node. */
export function setFloatingIp(tx: WriteTx, settings: Pick<FloatingIp, 'address' | 'hook'>): FloatingIp {
  const nodes = proxyNodesOf(tx);
  if (nodes.length === 0) {
    throw new SwarmError(
      'failed_precondition',
      'a floating IP requires a proxy node; check the nodes with "swarm proxy ls"',
    );
  }
  const { hook } = settings;
  const ip = checkedAddress(settings.address);
  const address = formatIp(ip);
  const before = requireCluster(tx).floatingIp;
  if (address !== before?.address) {
    assertUnused(tx, ip);
  }
  if (hook === undefined) {
    assertInSubnet(ip, nodes);
  } else {
    assertValidHook(hook);
  }
  const isSame = before?.address === address && (before.hook === undefined) === (hook === undefined);
  const next = defined<FloatingIp>({ ...(isSame ? before : { members: [] }), address, hook });
  const floatingIp = { ...next, members: planMembers(tx, next) };
  if (floatingIp.members.length === 0) {
    throw invalidField(
      'hook',
      `no proxy node has the label ${SERVER_ID_LABEL}; add each node's ID at the provider with "swarm node update --label-add ${SERVER_ID_LABEL}=ID NODE"`,
    );
  }
  store(tx, floatingIp);
  return floatingIp;
}

/** @throws SwarmError `not_found`. */
export function removeFloatingIp(tx: WriteTx): FloatingIp {
  const removed = requireCluster(tx).floatingIp;
  if (removed === undefined) {
    throw new SwarmError('not_found', 'no floating IP is set; set one with "swarm floating-ip set"');
  }
  store(tx, undefined);
  return removed;
}

/** Stores the report of a member. A report about another address, or from another node, is ignored. */
export function recordMemberState(
  tx: WriteTx,
  nodeId: string,
  { address, state }: { readonly address: string; readonly state: MemberState },
): void {
  const { floatingIp } = requireCluster(tx);
  if (floatingIp?.address === address) {
    const members = floatingIp.members.map((each) => (each.nodeId === nodeId ? { ...each, state } : each));
    store(tx, { ...floatingIp, members });
  }
}

/** Stores the members and the holder, and records an event if the address has moved. */
export function recordFloatingIp(tx: WriteTx, floatingIp: FloatingIp): void {
  const { address, holderId } = floatingIp;
  const formerId = requireCluster(tx).floatingIp?.holderId;
  store(tx, floatingIp);
  if (holderId === undefined || holderId === formerId) {
    return;
  }
  const name = nodeTitle(tx, holderId);
  const from = formerId === undefined ? '' : ` from node ${nodeTitle(tx, formerId)}`;
  tx.record({
    type: 'event',
    atMs: tx.nowMs,
    action: 'floating-ip.moved',
    severity: 'info',
    target: { kind: 'node', id: holderId, name },
    message: `Floating IP ${address} moved${from} to node ${name}`,
    attributes: { address },
  });
}

function store(tx: WriteTx, floatingIp: FloatingIp | undefined): void {
  const cluster = requireCluster(tx);
  if (!isDeepEqual(cluster.floatingIp, floatingIp)) {
    tx.update('cluster', defined({ ...cluster, floatingIp, changedFrom: changedFromOf(cluster) }));
  }
}

/** "This network", loopback, link-local, multicast and reserved addresses. */
const SPECIAL_ADDRESS = /^(0|127|169\.254|22[4-9]|2[3-5]\d)\./;

function checkedAddress(text: string): IpAddress {
  const ip = parseIp(text);
  if (ip?.family === 6) {
    throw invalidField('address', `${text} is an IPv6 address, which is not supported; use an IPv4 address`);
  }
  if (ip === undefined || SPECIAL_ADDRESS.test(formatIp(ip))) {
    throw invalidField(
      'address',
      `${JSON.stringify(text)} is not a unicast IPv4 address; use one without a prefix length, such as 192.168.1.50`,
    );
  }
  return ip;
}

function assertUnused(tx: ReadTx, ip: IpAddress): void {
  const address = formatIp(ip);
  for (const node of tx.list('node')) {
    const name = nameOfNode(node);
    if ([dataPathAddressOf(node), ...otherAddressesOf(node)].includes(address)) {
      const message = `${address} is an address of node ${name}; use a free address, or remove it from that host`;
      throw invalidField('address', message, 'in_use');
    }
    if (hostNetworksOf(node).some(({ first, prefixLength }) => first === ip.value && prefixLength === 32)) {
      const message = `${address} is a gateway or DNS server of node ${name}; use a free address`;
      throw invalidField('address', message, 'in_use');
    }
  }
}

function assertInSubnet(ip: IpAddress, nodes: readonly Node[]): void {
  const address = formatIp(ip);
  const [subnet] = nodes.flatMap((node) => attachmentTo(address, node)?.subnet ?? []);
  if (subnet === undefined) {
    throw invalidField(
      'address',
      `${address} is outside the subnet of every proxy node; use a free address of their LAN, or a hook if a provider routes it`,
    );
  }
  if (ip.value === subnet.first || ip.value === lastOf(subnet)) {
    throw invalidField(
      'address',
      `${address} is the network or broadcast address of ${formatPrefix(subnet)}; use a host address`,
    );
  }
}

function assertValidHook({ statusUrl, assignUrl, assignBody }: FloatingIpHook): void {
  const originOf = (url: string): string | undefined => /^https?:\/\/[^/?#]+/.exec(url)?.[0];
  if (originOf(assignUrl) !== originOf(statusUrl)) {
    throw invalidField(
      'hook.assignUrl',
      'both requests carry the token, so they must go to one server; use the scheme, host and port of the status URL',
    );
  }
  if (!`${assignUrl} ${assignBody}`.includes(SERVER_ID_PLACEHOLDER)) {
    throw invalidField(
      'hook.assignBody',
      `the assign request does not name the server; put ${SERVER_ID_PLACEHOLDER} into its body or URL`,
    );
  }
  if (tryParseJson(assignBody.replaceAll(SERVER_ID_PLACEHOLDER, '1')) === undefined) {
    throw invalidField(
      'hook.assignBody',
      `the body is not valid JSON; use one such as {"server": ${SERVER_ID_PLACEHOLDER}}`,
    );
  }
}
