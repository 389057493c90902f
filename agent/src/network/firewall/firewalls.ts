import { errorMessage } from '@skep/kernel';
import type { Logger } from 'pino';

import { applyNft } from '../kernel/apply.ts';
import type { NftEvent } from '../kernel/notifications.ts';
import { observeNftJson } from '../kernel/observe.ts';
import { tableNames } from '../nft/parse-nft.ts';
import { ourTables } from '../nft/render-nft.ts';
import type { NetworkPlan } from '../plan/plan.ts';
import type { Naming } from '../state/naming.ts';
import { isPortClosed } from './closed-ports.ts';
import { filterChains, hasRulesForDevices, parseForeignTable, tablesWith } from './foreign-table.ts';
import type { BaseChain, ForeignTable } from './foreign-table.ts';
import { Ipv6Closures } from './ipv6-closures.ts';
import { renderOpenings } from './openings.ts';
import type { HostFirewalls } from './port-restrictions.ts';

/** The error of nft for a table with the owner flag, such as that of firewalld 2. */
const NOT_OWNER = 'Operation not permitted';

/** The traffic that the host's firewalls must accept. */
interface Requirements {
  readonly devices: readonly string[];
  readonly hasIpv6: boolean;
  /** The UDP ports for VXLAN and WireGuard, if they have peers. */
  readonly udpPorts: readonly number[];
}

/**
 * Keeps container traffic flowing through other programs' firewalls. Each firewall that drops forwarded packets gets a
 * chain that accepts those of our interfaces. Our own table does the actual filtering.
 */
export class Firewalls {
  readonly #naming: Naming;
  readonly #logger: Logger;
  readonly #wireguardPort: number;
  readonly #chainName: string;
  readonly #ourTables: ReadonlySet<string>;
  readonly #closures: Ipv6Closures;
  /** As of the last observation. */
  #uplinks: readonly string[] = [];
  #firewalls: HostFirewalls | undefined;
  #bases: readonly BaseChain[] = [];
  #tables: readonly string[] = [];
  /** The chains, as `table chain`, whose changes trigger a resync. */
  #watched: ReadonlySet<string> = new Set();
  /** The requirements last applied. Undefined if the tables may have changed since. */
  #appliedKey: string | undefined;
  #problems: readonly string[] = [];
  #hasDualPorts = false;

  constructor(naming: Naming, logger: Logger, wireguardPort: number) {
    this.#wireguardPort = wireguardPort;
    this.#naming = naming;
    this.#logger = logger;
    this.#closures = new Ipv6Closures(ourTables(naming.nftTable).closedPorts);
    this.#chainName = `${naming.nftTable}-forward`;
    this.#ourTables = new Set(Object.values(ourTables(naming.nftTable)));
  }

  /** Messages about what an administrator must fix. */
  get problems(): readonly string[] {
    return [...this.#problems, ...this.#closures.problems];
  }

  /** Records the observed chains, as `nft -j list chains` prints them, and the devices of the default routes. */
  setChains(chains: string, uplinks: readonly string[] = []): void {
    this.#uplinks = uplinks;
    this.#closures.setPresent(tableNames(chains).has(ourTables(this.#naming.nftTable).closedPorts));
    this.#bases = filterChains(chains).filter(({ table }) => !this.#ourTables.has(table));
    this.#tables = [
      ...new Set([...this.#bases.map(({ table }) => table), ...tablesWith(chains, this.#chainName)]),
    ];
    this.#appliedKey = undefined;
  }

  /** Whether the notifications show a change that may block container traffic, or restrict a published port. */
  isAffectedBy(notices: readonly NftEvent[]): boolean {
    return notices.some(
      ({ table, what, chain = '', isBase = false, isRemoval }) =>
        !this.#ourTables.has(table) &&
        (what === 'table'
          ? isRemoval && this.#tables.includes(table)
          : isBase ||
            this.#watched.has(`${table} ${chain}`) ||
            (this.#hasDualPorts && this.#tables.includes(table))),
    );
  }

  async apply(plan: NetworkPlan): Promise<void> {
    // Without such ports, most changes of the rules were not followed.
    if (plan.dualPorts.length > 0 && !this.#hasDualPorts) {
      this.#appliedKey = undefined;
    }
    this.#hasDualPorts = plan.dualPorts.length > 0;
    await this.#open(this.#requirementsOf(plan));
    if (this.#firewalls !== undefined) {
      await this.#closures.apply(this.#firewalls, plan.dualPorts);
    }
  }

  /** Adds the missing rules. Never rejects: a firewall that cannot be changed is reported in {@link problems}. */
  async #open(requirements: Requirements): Promise<void> {
    const key = JSON.stringify(requirements);
    if (this.#appliedKey === key) {
      return;
    }
    this.#appliedKey = key;
    const watched = new Set(this.#bases.map(({ table, name }) => `${table} ${name}`));
    const problems: string[] = [];
    const tables = new Map<string, ForeignTable>();
    for (const table of this.#tables) {
      const content = parseForeignTable(await observeNftJson(table));
      tables.set(table, content);
      const isUsed = requirements.hasIpv6 || !table.startsWith('ip6 ');
      const { transaction, chains } = this.#openingsIn(table, content, isUsed ? requirements.devices : []);
      chains.forEach((chain) => watched.add(`${table} ${chain}`));
      const failure = await this.#tryApply(table, transaction);
      if (failure !== undefined && !hasRulesForDevices(content, requirements.devices)) {
        problems.push(this.#reportProblem(table, requirements.devices, failure));
      }
      problems.push(...this.#closedPorts(table, content, requirements));
    }
    this.#firewalls = {
      tables,
      ours: this.#chainName,
      uplinks: this.#uplinks,
      devices: requirements.devices,
    };
    this.#watched = watched;
    this.#problems = problems;
  }

  /** Removes our rules from foreign tables. */
  async removeAll(): Promise<void> {
    for (const table of this.#tables) {
      const content = parseForeignTable(await observeNftJson(table));
      await this.#tryApply(table, this.#openingsIn(table, content, []).transaction);
    }
  }

  #openingsIn(
    table: string,
    content: ForeignTable,
    devices: readonly string[],
  ): ReturnType<typeof renderOpenings> {
    return renderOpenings({ table, content, ours: this.#chainName, devices });
  }

  /** Applies a transaction. Returns the reason if it fails. */
  async #tryApply(table: string, transaction: string): Promise<string | undefined> {
    if (transaction === '') {
      return undefined;
    }
    try {
      await applyNft(transaction);
      this.#logger.info({ table }, 'updated the host firewall rules for container traffic');
      return undefined;
    } catch (err) {
      const reason = errorMessage(err);
      return reason.includes(NOT_OWNER) ? 'the table is locked by its owner' : reason;
    }
  }

  #reportProblem(table: string, devices: readonly string[], reason: string): string {
    const problem =
      `table "${table}" of the host firewall drops container traffic, and swarmd cannot change it: ${reason}; ` +
      `allow forwarding from and to the interfaces ${devices.join(', ')}` +
      (table === 'inet firewalld' ? ' (see docs/firewalls.md for the commands)' : '');
    if (!this.#problems.includes(problem)) {
      this.#logger.warn({ table, reason }, 'failed to allow container traffic in the host firewall');
    }
    return problem;
  }

  #closedPorts(table: string, content: ForeignTable, { udpPorts }: Requirements): string[] {
    return udpPorts.flatMap((port) =>
      [...content.values()]
        .filter((chain) => chain.hook === 'input')
        .filter((chain) => isPortClosed(content, chain, { protocol: 'udp', number: port }))
        .map(
          ({ name }) =>
            `chain "${table} ${name}" of the host firewall drops overlay network traffic: allow UDP port ` +
            `${String(port)} from the other nodes, and on managers also the manager port (TCP port 2377, ` +
            'unless "swarm info" shows another one)',
        ),
    );
  }

  #requirementsOf({ bridges, vxlanPort, nft6, tunnel }: NetworkPlan): Requirements {
    const patterns = this.#patterns();
    const isCovered = (name: string): boolean =>
      patterns.some((pattern) => name.startsWith(pattern.slice(0, -1)));
    // Bridges can have user-defined names.
    const named = bridges.filter((name) => !isCovered(name));
    return {
      devices: [...patterns, ...named.sort()],
      hasIpv6: nft6 !== undefined,
      udpPorts: [
        ...(vxlanPort === undefined ? [] : [vxlanPort]),
        ...((tunnel?.peers ?? []).length === 0 || this.#wireguardPort === 0 ? [] : [this.#wireguardPort]),
      ],
    };
  }

  #patterns(): string[] {
    return ['b', 'v', 'x'].map((kind) => `${this.#naming.devicePrefix}${kind}*`);
  }
}
