import { applyNft } from '../kernel/apply.ts';
import { ruleFor } from '../nft/policy-terms.ts';
import { renderNftRemoval, renderNftTable } from '../nft/render-nft.ts';
import type { DualPort } from '../state/dual-ports.ts';
import { ipv4OnlyRestriction, type HostFirewalls } from './port-restrictions.ts';

const HOOK = 'type filter hook prerouting priority dstnat - 10; policy accept;';

/** Closes a published port on IPv6 while the host's firewall restricts it only on IPv4. */
export class Ipv6Closures {
  /** One message for each closed port. */
  problems: readonly string[] = [];
  readonly #table: string;
  /** The rules of our table, which are empty without it. Undefined if they are unknown. */
  #applied: string | undefined;
  #last: { readonly firewalls: HostFirewalls; readonly ports: readonly DualPort[] } | undefined;

  constructor(table: string) {
    this.#table = table;
  }

  /** Records whether the last observation has found our table. */
  setPresent(isPresent: boolean): void {
    this.#applied = isPresent ? undefined : '';
    this.#last = undefined;
  }

  async apply(firewalls: HostFirewalls, ports: readonly DualPort[]): Promise<void> {
    if (this.#last?.firewalls === firewalls && this.#last.ports === ports) {
      return;
    }
    const closed = (firewalls.tables.size === 0 ? [] : ports).flatMap((port) => {
      const chain = ipv4OnlyRestriction(firewalls, port);
      return chain === undefined ? [] : [{ ...port, chain }];
    });
    const keys = closed.map(({ protocol, port }) => `${protocol} . ${String(port)}`);
    const rules = ruleFor('meta l4proto . th dport', keys, 'iif != "lo" fib daddr type local drop');
    if (rules.join() !== this.#applied) {
      const model = { sets: new Map(), chains: new Map([['prerouting', { hook: HOOK, rules }]]) };
      await applyNft(rules.length === 0 ? renderNftRemoval(this.#table) : renderNftTable(this.#table, model));
      this.#applied = rules.join();
    }
    this.#last = { firewalls, ports };
    this.problems = closed.map(
      ({ protocol, port, chain, ipv6Target }) =>
        `port ${String(port)}/${protocol} is closed on IPv6, because chain "${chain}" of the host firewall restricts it ` +
        `only on IPv4; to open it, restrict it in an IPv6 ${ipv6Target === undefined ? 'input' : 'forward'} rule too`,
    );
  }
}
