import { defined } from '@skep/kernel';
import type { PoolSettings } from '@skep/model/address-pools';
import { DEFAULT_ADDRESS_POOLS } from '@skep/model/defaults';

import { collect, type Command } from '../command.ts';

export interface PoolFlags {
  readonly defaultAddrPool?: readonly string[] | undefined;
  readonly defaultAddrPoolMaskLength?: string | undefined;
}

/** Adds the address pool flags of `swarm init` and `swarm update`. */
export function addPoolOptions(command: Command): Command {
  return command
    .option(
      '--default-addr-pool <ipv4-subnets>',
      `address pools for overlay subnets (repeatable; initially ${DEFAULT_ADDRESS_POOLS.join(', ')})`,
      collect,
    )
    .option(
      '--default-addr-pool-mask-length <mask-length>',
      'prefix length of new overlay subnets (initially 24)',
    );
}

export function poolSettingsOf({
  defaultAddrPool: pools,
  defaultAddrPoolMaskLength: length,
}: PoolFlags): Partial<PoolSettings> {
  return defined({
    addressPools: pools?.flatMap((list) => list.split(',')),
    subnetPrefixLength: length === undefined ? undefined : Number(length),
  });
}
