import { writeFileSync } from 'node:fs';

import { errorMessage } from '@skep/kernel';
import type { Logger } from 'pino';

import { applyNft } from '../kernel/apply.ts';
import { hex } from '../nft/nft-base.ts';
import { tableNames } from '../nft/parse-nft.ts';
import { ourTables } from '../nft/render-nft.ts';
import { MARK_MASK, type Naming } from '../state/naming.ts';

/** Without it, a reset after 2 GB on the fast path would count as invalid, and would not be translated. Linux 5.14 added it. */
const ACCEPT_ANY_RESET = '/proc/sys/net/netfilter/nf_conntrack_tcp_ignore_invalid_rst';
/** The kernel's default for established connections. It applies the lower of the two. */
const IDLE_SECONDS = 432_000;

/**
 * Makes TCP connections through a VIP eligible for the fast path. Conntrack misses their acknowledgements there, so it
 * would forget their translation after five idle minutes. A timeout policy prevents that. It is in a separate table that is
 * never replaced, because open connections lose a policy that is deleted.
 */
export class VipTimeouts {
  readonly #naming: Naming;
  readonly #logger: Logger;
  #state: 'missing' | 'present' | 'unsupported' = 'missing';

  constructor(naming: Naming, logger: Logger) {
    this.#naming = naming;
    this.#logger = logger;
  }

  /** Notes whether another program has removed the table, from the output of `nft -j list chains`. */
  setChains(chains: string): void {
    if (this.#state === 'present' && !tableNames(chains).has(ourTables(this.#naming.nftTable).timeouts)) {
      this.#state = 'missing';
    }
  }

  /** Never rejects. The policy copies the host's other timeouts, so call it after they are set. */
  async apply(): Promise<void> {
    if (this.#state !== 'missing') {
      return;
    }
    const table = ourTables(this.#naming.nftTable).timeouts;
    const seconds = String(IDLE_SECONDS);
    const commands = [
      `add table ${table}`,
      `add ct timeout ${table} vip { protocol tcp; l3proto ip; policy = { unack: ${seconds}, retrans: ${seconds} }; }`,
      `add chain ${table} postrouting { type nat hook postrouting priority 110; }`,
      `flush chain ${table} postrouting`,
      // Any other destination that is translated for a task also changes the source.
      `add rule ${table} postrouting iifname "${this.#naming.devicePrefix}v*" ct status and (snat | dnat) == dnat ` +
        `meta l4proto tcp ct timeout set "vip" ct mark set ct mark or ${hex(MARK_MASK)}`,
    ];
    try {
      writeFileSync(ACCEPT_ANY_RESET, '1');
      await applyNft(`${commands.join('\n')}\n`);
      this.#state = 'present';
    } catch (error) {
      this.#state = 'unsupported';
      this.#logger.info(
        { reason: errorMessage(error) },
        'failed to set the conntrack timeouts of virtual IPs; their connections use the slow path',
      );
    }
  }
}
