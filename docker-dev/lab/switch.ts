import { globSync } from 'node:fs';

import { SwarmError } from '@skep/kernel';

import { must, run } from './command.ts';
import { addLink, ipBatch } from './link.ts';
import { CLIENT_ADDRESS, MANAGER_PORT, REGISTRY_ADDRESS, namespaceName } from './paths.ts';
import { recordProcess, type ProcessRecord } from './processes.ts';

const BRIDGE = 'switch';
const PARTITION_TABLE = 'skeplab';

/** Returns the name of the bridge port for `member`. */
function portOf(member: string): string {
  return `p-${member}`;
}

/** Returns the ports of `members` as an nftables set. */
function portSetOf(members: readonly string[]): string {
  return `{ ${members.map((member) => `"${portOf(member)}"`).join(', ')} }`;
}

/**
 * The lab's network: a bridge in a separate namespace, invisible to the machine. Each member is a namespace attached by
 * one veth pair (`eth0`).
 */
export class Switch {
  readonly #lab: string;
  readonly netns: string;
  readonly clientAddress: string = CLIENT_ADDRESS;

  constructor(lab: string) {
    this.#lab = lab;
    this.netns = namespaceName(lab, 'switch');
  }

  async create(): Promise<void> {
    await must(['ip', 'netns', 'add', this.netns]);
    await must(['ip', '-n', this.netns, 'link', 'add', BRIDGE, 'type', 'bridge']);
    await must(['ip', '-n', this.netns, 'link', 'set', BRIDGE, 'up']);
    await this.connect('client', CLIENT_ADDRESS);
    await this.connect('registry', REGISTRY_ADDRESS);
  }

  /** Creates the namespace of `member` with its link and address. `roundTripMs` adds latency to the link. */
  async connect(member: string, address: string, { roundTripMs = 0 } = {}): Promise<void> {
    const netns = namespaceName(this.#lab, member);
    const port = portOf(member);
    await must(['ip', 'netns', 'add', netns]);
    await addLink({ netns: this.netns, device: port }, { netns, device: 'eth0' }, roundTripMs);
    await ipBatch(this.netns, [`link set ${port} master ${BRIDGE} up`]);
    await ipBatch(netns, ['link set lo up', `address add ${address}/24 dev eth0`, 'link set eth0 up']);
  }

  /** Deletes a member's veth pair but keeps its namespace. */
  async unplug(member: string): Promise<void> {
    await run(['ip', '-n', this.netns, 'link', 'delete', portOf(member)]);
  }

  /** Deletes a member's veth pair and namespace. */
  async disconnect(member: string): Promise<void> {
    await this.unplug(member);
    await run(['ip', 'netns', 'delete', namespaceName(this.#lab, member)]);
  }

  /**
   * Drops the traffic between two groups, in both directions. Earlier partitions remain. `isControlOnly` drops only that
   * of the manager port: sessions and Raft.
   * @throws SwarmError `invalid_argument` if the groups overlap.
   */
  async partition(
    left: readonly string[],
    right: readonly string[],
    { isControlOnly = false } = {},
  ): Promise<void> {
    const shared = left.find((member) => right.includes(member));
    if (shared !== undefined) {
      throw new SwarmError('invalid_argument', `${shared} is in both groups; remove it from one`);
    }
    const filters = isControlOnly
      ? ['sport', 'dport'].map((end) => `tcp ${end} ${String(MANAGER_PORT)}`)
      : [''];
    await Promise.all([this.drop(left, right, filters), this.drop(right, left, filters)]);
  }

  /** Drops the packets of one direction that match any of the nftables expressions. */
  async drop(from: readonly string[], to: readonly string[], filters: readonly string[]): Promise<void> {
    const match = `iifname ${portSetOf(from)} oifname ${portSetOf(to)}`;
    await must(['ip', 'netns', 'exec', this.netns, 'nft', '-f', '-'], {
      input: [
        `add table bridge ${PARTITION_TABLE}`,
        `add chain bridge ${PARTITION_TABLE} cut { type filter hook forward priority 0; policy accept; }`,
        ...filters.map((filter) => `add rule bridge ${PARTITION_TABLE} cut ${match} ${filter} drop`),
        '',
      ].join('\n'),
    });
  }

  /** Removes all partitions. */
  async heal(): Promise<void> {
    await run(['ip', 'netns', 'exec', this.netns, 'nft', 'delete', 'table', 'bridge', PARTITION_TABLE]);
  }

  /** Lists the lab's namespaces. No member has a hyphen, so those of the lab `a-b` do not count for the lab `a`. */
  namespaces(): string[] {
    const prefix = namespaceName(this.#lab, '');
    return globSync(`${prefix}*`, { cwd: '/run/netns' }).filter((name) => !name.includes('-', prefix.length));
  }

  /** Lists the processes in the lab's namespaces, except the client's, which belong to the user. */
  async processes(): Promise<ProcessRecord[]> {
    const names = this.namespaces().filter((name) => name !== namespaceName(this.#lab, 'client'));
    const lists = await Promise.all(names.map((name) => run(['ip', 'netns', 'pids', name])));
    return lists.flatMap(({ stdout }) => stdout.match(/\d+/g) ?? []).map((pid) => recordProcess(Number(pid)));
  }

  /** Deletes all namespaces of the lab, in any state. */
  async remove(): Promise<void> {
    for (const name of this.namespaces()) {
      await run(['ip', 'netns', 'delete', name]);
    }
  }
}
