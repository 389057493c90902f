/** The framing of nftables messages (linux/netfilter/nf_tables.h). */
import { attribute, type NetlinkRequest } from './netlink.ts';

const BATCH = { begin: 16, end: 17 } as const;
/** The subsystem, which is part of each message type. */
export const NF_TABLES = 10 << 8;
export const NFT_FAMILIES = { inet: 1, ip: 2, bridge: 7, ip6: 10 } as const;

/** Makes one atomic transaction of the messages. */
export function nftTransaction(messages: readonly NetlinkRequest[], what: string): NetlinkRequest[] {
  const frame = { flags: 0, body: nftHeader(0, NF_TABLES >> 8), what, isSilent: true };
  return [{ ...frame, type: BATCH.begin }, ...messages, { ...frame, type: BATCH.end }];
}

/** struct nfgenmsg. */
export function nftHeader(family: number, resource = 0): Buffer {
  return Buffer.of(family, 0, resource >> 8, resource & 0xff);
}

/** nftables attributes use network byte order. */
export function nftNumber(type: number, value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value);
  return attribute(type, bytes);
}
