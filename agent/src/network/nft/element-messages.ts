/**
 * Netlink messages that change set elements. Each task that starts or stops changes a few on every host of its network,
 * and running `nft` would cost many times as much.
 */
import { lastOf, parseIp, parsePrefix } from '@skep/kernel';

import {
  attribute,
  ipBytes,
  macBytes,
  nested,
  portBytes,
  text,
  type NetlinkRequest,
} from '../kernel/netlink.ts';
import { NFT_FAMILIES, NF_TABLES, nftHeader, nftNumber, nftTransaction } from '../kernel/nft-messages.ts';
import type { NftDelta } from './render-nft.ts';

/** A transaction is one datagram, which must fit the socket's default send buffer. */
const ELEMENTS_MAX = 1000;
/** The length of an attribute has 16 bits. */
const ELEMENTS_PER_MESSAGE = 100;

const MESSAGE = { add: NF_TABLES | 12, delete: NF_TABLES | 14 } as const;
const NLM_F_CREATE = 0x400;
const LIST = { table: 1, set: 2, elements: 3, entry: 1 } as const;
const ELEMENT = { key: 1, data: 2, flags: 3 } as const;
const INTERVAL_END = 1;
const DATA = { value: 1, verdict: 2 } as const;
const VERDICT = { code: 1, chain: 2 } as const;
const NFT_GOTO = -4;
const IFNAME_BYTES = 16;
const PROTOCOLS: Readonly<Record<string, number>> = { tcp: 6, udp: 17, sctp: 132 };

/** Returns undefined for text that it does not know. */
type Encoder = (field: string) => Buffer | undefined;

const address: Encoder = (field) => {
  const parsed = parseIp(field);
  return parsed && ipBytes(parsed);
};
const protocol: Encoder = (field) =>
  PROTOCOLS[field] === undefined ? undefined : Buffer.of(PROTOCOLS[field]);
const port: Encoder = (field) => portBytes(Number(field));
const hostOrder: Encoder = (field) => Buffer.from(Uint32Array.of(Number(field)).buffer);

/** By the type or the expression in the definition of a set. */
const ENCODERS: Readonly<Record<string, Encoder>> = {
  ipv4_addr: address,
  ipv6_addr: address,
  'ip daddr': address,
  'ip6 daddr': address,
  inet_proto: protocol,
  'meta l4proto': protocol,
  inet_service: port,
  'th dport': port,
  devgroup: hostOrder,
  mark: hostOrder,
  'numgen random mod 2': hostOrder,
  ether_addr: macBytes,
  ifname: (field) => Buffer.concat([Buffer.from(field.slice(1, -1))], IFNAME_BYTES),
};

/**
 * Returns one transaction for the deltas, which are keyed by table (`ip skep`). Undefined if it needs `nft`: a chain
 * changes, or very many elements do.
 */
export function elementTransaction(deltas: ReadonlyMap<string, NftDelta>): NetlinkRequest[] | undefined {
  const all = [...deltas.values()];
  const count = all
    .flatMap(({ sets }) => sets)
    .reduce((sum, set) => sum + set.deleted.size + set.added.size, 0);
  if (count > ELEMENTS_MAX || all.some(({ chains }) => chains.length > 0)) {
    return undefined;
  }
  const messages: NetlinkRequest[] = [];
  for (const [table, { sets }] of deltas) {
    for (const { name, definition, deleted, added } of sets) {
      const encode = elementEncoder(definition);
      const keys = [...deleted.keys()].map((key) => encode(key, ''));
      const entries = [...added].map(([key, value]) => encode(key, value));
      if (!areDefined(keys) || !areDefined(entries)) {
        return undefined;
      }
      messages.push(...messagesOf('delete', table, name, keys), ...messagesOf('add', table, name, entries));
    }
  }
  return nftTransaction(messages, 'change set elements');
}

function messagesOf(
  verb: keyof typeof MESSAGE,
  table: string,
  set: string,
  elements: Buffer[],
): NetlinkRequest[] {
  const [family, name = ''] = table.split(' ');
  const messages: NetlinkRequest[] = [];
  for (let done = 0; done < elements.length; done += ELEMENTS_PER_MESSAGE) {
    const body = Buffer.concat([
      nftHeader(NFT_FAMILIES[family as keyof typeof NFT_FAMILIES]),
      text(LIST.table, name),
      text(LIST.set, set),
      nested(LIST.elements, elements.slice(done, done + ELEMENTS_PER_MESSAGE)),
    ]);
    const flags = verb === 'add' ? NLM_F_CREATE : 0;
    messages.push({ type: MESSAGE[verb], flags, body, what: `${verb} elements of ${set}` });
  }
  return messages;
}

/** An empty value encodes only the key. */
function elementEncoder(definition: string): (key: string, value: string) => Buffer | undefined {
  const [types = '', options = ''] = definition.replace(/^type(of)? /, '').split(/; (.*)/);
  const [keyTypes = [], valueTypes = []] = types.split(' : ').map((each) => each.split(' . '));
  return (key, value) => {
    const data = value === '' ? [] : [dataOf(valueTypes, value)];
    if (!areDefined(data)) {
      return undefined;
    }
    if (options === 'flags interval') {
      return intervalOf(key, data);
    }
    const bytes = fieldsOf(keyTypes, key);
    return bytes && entryOf(bytes, data);
  };
}

/** An interval is two elements: its first address, and the one after its last. */
function intervalOf(key: string, data: readonly Buffer[]): Buffer | undefined {
  const prefix = parsePrefix(key);
  if (prefix === undefined) {
    return undefined;
  }
  const { family, first } = prefix;
  const end = lastOf(prefix) + 1n;
  return end >> (family === 4 ? 32n : 128n) > 0n
    ? undefined
    : Buffer.concat([
        entryOf(ipBytes({ family, value: first }), data),
        entryOf(ipBytes({ family, value: end }), [nftNumber(ELEMENT.flags, INTERVAL_END)]),
      ]);
}

function entryOf(key: Buffer, more: readonly Buffer[]): Buffer {
  return nested(LIST.entry, [nested(ELEMENT.key, [attribute(DATA.value, key)]), ...more]);
}

function dataOf(types: readonly string[], value: string): Buffer | undefined {
  if (types[0] !== 'verdict') {
    const bytes = fieldsOf(types, value);
    return bytes && nested(ELEMENT.data, [attribute(DATA.value, bytes)]);
  }
  const [verb, chain = ''] = value.split(' ');
  const verdict = nested(DATA.verdict, [nftNumber(VERDICT.code, NFT_GOTO), text(VERDICT.chain, chain)]);
  return verb === 'goto' ? nested(ELEMENT.data, [verdict]) : undefined;
}

/** In a concatenation, each field is padded to a multiple of four bytes. */
function fieldsOf(types: readonly string[], value: string): Buffer | undefined {
  const fields = value.split(' . ').map((field, index) => ENCODERS[types[index] ?? '']?.(field));
  if (fields.length !== types.length || !areDefined(fields)) {
    return undefined;
  }
  return fields.length === 1
    ? fields[0]
    : Buffer.concat(fields.map((field) => Buffer.concat([field], (field.length + 3) & ~3)));
}

function areDefined<T>(items: (T | undefined)[]): items is T[] {
  return !items.includes(undefined);
}
