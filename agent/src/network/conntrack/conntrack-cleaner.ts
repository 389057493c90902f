import { networkInterfaces } from 'node:os';

import { readFileSync, writeFileSync } from 'node:fs';
import type { Logger } from 'pino';

import { CoalescingRunner } from '../../process/coalescing-runner.ts';
import type { Ledger } from '../state/ledger.ts';
import type { Flow } from './conntrack-message.ts';
import { deleteFlows } from './delete-flows.ts';
import { isStale, staleBetween, type FlowTarget } from './stale-flows.ts';
import { changedPorts, isMisrouted, type UdpPorts } from './udp-ports.ts';

const CLOSE_WAIT_PATH = '/proc/sys/net/netfilter/nf_conntrack_tcp_timeout_close_wait';
const CLOSE_WAIT_SECONDS = 3600;

/**
 * By default conntrack forgets a half-closed TCP connection after 60 idle seconds, and a later response is no longer
 * translated. Raises that timeout and never lowers it. The parameter exists only after the first NAT rule has loaded conntrack.
 */
function raiseHalfCloseTimeout(logger: Logger): void {
  try {
    if (Number(readFileSync(CLOSE_WAIT_PATH, 'utf8')) < CLOSE_WAIT_SECONDS) {
      writeFileSync(CLOSE_WAIT_PATH, String(CLOSE_WAIT_SECONDS));
    }
  } catch (err) {
    logger.warn({ err }, 'failed to raise the conntrack timeout of half-closed connections');
  }
}

/** Deletes conntrack entries that lead to a task that has left, or that disagree with a published UDP port. */
export class ConntrackCleaner {
  readonly #logger: Logger;
  /** As of the last check. Undefined makes the next pass check all ports. */
  #udpPorts: UdpPorts | undefined;
  readonly #deleteFlows: typeof deleteFlows;
  /** Each deletion reads the complete table, so the tasks that end during one share the next. */
  readonly #deletions = new CoalescingRunner(() => this.#deletePending(), 'the cleaner is closed');
  #pending = { left: new Set<string>(), gone: new Set<string>() };

  constructor(logger: Logger, deleteMatching: typeof deleteFlows = deleteFlows) {
    this.#logger = logger;
    this.#deleteFlows = deleteMatching;
  }

  /**
   * Call it when the kernel has accepted the rules. Before that, the next packet would recreate a deleted entry.
   * `isNewTable`: the rules were missing or unknown before, so flows on any port may have bypassed them.
   */
  async applied(
    { flows, udpPorts }: { readonly flows: Ledger<FlowTarget>; readonly udpPorts: UdpPorts },
    isNewTable: boolean,
  ): Promise<void> {
    if (isNewTable) {
      raiseHalfCloseTimeout(this.#logger);
    }
    await Promise.all([this.#deleteStale(flows), this.#deleteMisrouted(udpPorts, isNewTable)]);
  }

  async #deleteMisrouted(ports: UdpPorts, isNewTable: boolean): Promise<void> {
    const before = isNewTable ? undefined : this.#udpPorts;
    if (before === ports) {
      return;
    }
    this.#udpPorts = ports;
    const changed = before === undefined ? undefined : new Set(changedPorts(before, ports));
    if (changed?.size === 0) {
      return;
    }
    const check = {
      ports,
      isChanged: (port: number) => changed?.has(port) ?? true,
      isHostAddress: hostAddressTest(),
    };
    if (!(await this.#delete((flow) => isMisrouted(flow, check)))) {
      this.#udpPorts = undefined;
    }
  }

  async #deleteStale(flows: Ledger<FlowTarget>): Promise<void> {
    const changes = flows.takeChanges();
    const { left, gone } = staleBetween(changes, flows.values);
    // A new task may have the address by now.
    [...changes.keys()]
      .filter((address) => flows.values.has(address))
      .forEach((address) => this.#pending.gone.delete(address));
    left.forEach((address) => this.#pending.left.add(address));
    gone.forEach((address) => this.#pending.gone.add(address));
    if (left.size + gone.size > 0) {
      await this.#deletions.run();
    }
  }

  async #deletePending(): Promise<void> {
    const stale = this.#pending;
    this.#pending = { left: new Set(), gone: new Set() };
    await this.#delete((flow) => isStale(flow, stale), [...stale.left, ...stale.gone]);
  }

  /** Returns whether it succeeded. */
  async #delete(matches: (flow: Flow) => boolean, addresses?: readonly string[]): Promise<boolean> {
    try {
      const count = await this.#deleteFlows(matches, addresses);
      this.#logger.debug({ count }, 'deleted stale conntrack entries');
      return true;
    } catch (err) {
      this.#logger.warn({ err }, 'failed to delete stale conntrack entries');
      return false;
    }
  }
}

/** Reads the addresses of the host on first use. */
function hostAddressTest(): (address: string) => boolean {
  let addresses: ReadonlySet<string> | undefined;
  return (address) => {
    addresses ??= new Set(
      Object.values(networkInterfaces()).flatMap((list = []) => list.map((entry) => entry.address)),
    );
    return addresses.has(address) || address.startsWith('127.');
  };
}
