import type { IpFamily } from '@skep/kernel';

import type { FlowTarget } from '../conntrack/stale-flows.ts';
import type { UdpBinding } from '../conntrack/udp-ports.ts';
import { keyOf, type KernelObject } from '../kernel/kernel-object.ts';
import type { NamedChain } from '../nft/balancing.ts';
import { NftLedger } from '../nft/nft-ledger.ts';
import type { NftModel } from '../nft/render-nft.ts';
import { Ledger, type Claimant } from '../state/ledger.ts';

/** The desired state, which is the sum of all parts. */
export class PlanLedgers {
  readonly kernel = new Ledger<KernelObject>();
  readonly tables = {
    4: new NftLedger(),
    6: new NftLedger(),
    inet: new NftLedger(),
    bridge: new NftLedger(),
  };
  /** By task address. */
  readonly flows = new Ledger<FlowTarget>();
  /** The UDP ports of the routing mesh, by number. */
  readonly udpMesh = new Ledger<UdpBinding>();
  /** The IDs of the nodes that have a task, and a serving task, on an encrypted network of this host. */
  readonly tunnel = { hosting: new Ledger<true>(), serving: new Ledger<true>() };
  /** By message. */
  readonly problems = new Ledger<true>();
}

/** What one object of the input, such as a container or an endpoint, contributes to the plan. */
export class Part implements Claimant {
  readonly rank: number;
  readonly id: string;
  readonly plan: PlanLedgers;
  #ledgers: Pick<Ledger<unknown>, 'withdraw'>[] = [];
  #keys: string[] = [];

  constructor(plan: PlanLedgers, rank: number, id: string) {
    this.plan = plan;
    this.rank = rank;
    this.id = id;
  }

  get isEmpty(): boolean {
    return this.#keys.length === 0;
  }

  claim<V>(ledger: Ledger<V>, key: string, value: V): void {
    ledger.claim(this, key, value);
    this.#ledgers.push(ledger);
    this.#keys.push(key);
  }

  withdrawAll(): void {
    this.#keys.forEach((key, index) => this.#ledgers[index]?.withdraw(this, key));
    this.#ledgers = [];
    this.#keys = [];
  }

  objects(...objects: readonly KernelObject[]): void {
    objects.forEach((object) => this.claim(this.plan.kernel, keyOf(object), object));
  }

  element(family: IpFamily, set: string, key: string, value = ''): void {
    this.claim(this.plan.tables[family].elementsOf(set), key, value);
  }

  chains(family: IpFamily, ...chains: readonly NamedChain[]): void {
    chains.forEach(([name, chain]) => this.claim(this.plan.tables[family].rules, name, chain));
  }

  /** Adds the sets, elements and chains of a model to a table. */
  table(name: keyof PlanLedgers['tables'], { sets, chains }: NftModel): void {
    const table = this.plan.tables[name];
    for (const [set, { elements, ...definition }] of sets) {
      this.claim(table.definitions, set, definition);
      elements.forEach((value, key) => this.claim(table.elementsOf(set), key, value));
    }
    chains.forEach((chain, key) => this.claim(table.rules, key, chain));
  }

  problem(message: string): void {
    this.claim(this.plan.problems, message, true);
  }
}
