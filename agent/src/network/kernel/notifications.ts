/**
 * Decodes netlink notifications: removed addresses, routes and rules (rtnetlink), and changes to nftables
 * (linux/netfilter/nf_tables.h).
 */
import { formatIp } from '@skep/kernel';

import { keyOf } from './kernel-object.ts';
import { attributesOf, messagesOf } from './netlink-reader.ts';
import { NFT_FAMILIES, NF_TABLES } from './nft-messages.ts';

/** Multicast group masks: IPv4 addresses, routes and rules, and IPv6 routes and rules; and nftables. */
export const ROUTE_GROUPS = (1 << 4) | (1 << 6) | (1 << 7) | (1 << 10) | (1 << 18);
export const FILTER_GROUPS = 1 << 6;

const RTM = { removeAddress: 21, removeRoute: 25, removeRule: 33 } as const;
const AF_INET = 2;
const AF_INET6 = 10;
const IFA = { local: 2, label: 3 } as const;
const RTA = { destination: 1, table: 15 } as const;
const FRA_PRIORITY = 6;

const NFT = {
  addTable: 0,
  removeTable: 2,
  addChain: 3,
  removeChain: 5,
  addRule: 6,
  removeRule: 8,
} as const;
/** The table name is attribute 1 in every message type. */
const NFTA = { table: 1, chainName: 3, chainHook: 4, chainOfRule: 2 } as const;
const FAMILIES = new Map<number, string>(
  Object.entries(NFT_FAMILIES).map(([name, number]) => [number, name]),
);

/** Returns the {@link keyOf} keys of the removed objects. */
export function decodeRemovals(datagram: Buffer): string[] {
  return messagesOf(datagram).flatMap(({ type, body }) => {
    if (body.length < 8 || (body[0] !== AF_INET && body[0] !== AF_INET6)) {
      return [];
    }
    switch (type) {
      case RTM.removeAddress: {
        const parts = attributesOf(body.subarray(8));
        const device = textOf(parts.get(IFA.label)?.value);
        const address = `${addressOf(parts.get(IFA.local)?.value)}/${String(body[1])}`;
        return [keyOf({ kind: 'address', device, address })];
      }
      case RTM.removeRoute: {
        const parts = attributesOf(body.subarray(12));
        const table = parts.get(RTA.table)?.value.readUInt32LE(0) ?? body[4] ?? 0;
        const destination = `${addressOf(parts.get(RTA.destination)?.value)}/${String(body[1])}`;
        return [keyOf({ kind: 'route', type: 'unicast', table, destination })];
      }
      case RTM.removeRule: {
        const priority = attributesOf(body.subarray(12)).get(FRA_PRIORITY)?.value.readUInt32LE(0) ?? 0;
        const family = body[0] === AF_INET6 ? ({ isIpv6: true } as const) : {};
        return [keyOf({ kind: 'rule', ...family, priority, action: { type: 'goto', priority } })];
      }
      default:
        return [];
    }
  });
}

/** A change to an nftables table, chain or rule. */
export interface NftEvent {
  /** `ip filter` */
  readonly table: string;
  readonly what: 'table' | 'chain' | 'rule';
  readonly isRemoval: boolean;
  /** Name of the chain, or of the rule's chain. */
  readonly chain?: string;
  /** Whether this is a base chain, which is attached to a hook. */
  readonly isBase?: boolean;
}

export function decodeNftEvents(datagram: Buffer): NftEvent[] {
  return messagesOf(datagram).flatMap(({ type, body }) => {
    const kind = KINDS.get(type - NF_TABLES);
    const family = FAMILIES.get(body[0] ?? 0);
    if (kind === undefined || family === undefined) {
      return [];
    }
    const parts = attributesOf(body.subarray(4));
    const event = { table: `${family} ${textOf(parts.get(NFTA.table)?.value)}`, ...kind };
    switch (kind.what) {
      case 'table':
        return [event];
      case 'chain':
        return [
          { ...event, chain: textOf(parts.get(NFTA.chainName)?.value), isBase: parts.has(NFTA.chainHook) },
        ];
      case 'rule':
        return [{ ...event, chain: textOf(parts.get(NFTA.chainOfRule)?.value) }];
    }
  });
}

const KINDS: ReadonlyMap<number, Pick<NftEvent, 'what' | 'isRemoval'>> = new Map([
  [NFT.addTable, { what: 'table', isRemoval: false }],
  [NFT.removeTable, { what: 'table', isRemoval: true }],
  [NFT.addChain, { what: 'chain', isRemoval: false }],
  [NFT.removeChain, { what: 'chain', isRemoval: true }],
  [NFT.addRule, { what: 'rule', isRemoval: false }],
  [NFT.removeRule, { what: 'rule', isRemoval: true }],
]);

function textOf(value: Buffer | undefined): string {
  return value?.toString('latin1').replace(/\0.*$/s, '') ?? '';
}

function addressOf(value: Buffer | undefined): string {
  if (value?.length === 16) {
    return formatIp({ family: 6, value: BigInt(`0x${value.toString('hex')}`) });
  }
  return value === undefined ? '0.0.0.0' : value.join('.');
}
