import { pino } from 'pino';
import { expect, test } from 'vitest';

import { attribute, nested, uint8 } from '../kernel/netlink.ts';
import { Ledger } from '../state/ledger.ts';
import { ConntrackCleaner } from './conntrack-cleaner.ts';
import { decodeFlows, type Flow } from './conntrack-message.ts';
import type { FlowTarget } from './stale-flows.ts';

const OWNER = { rank: 0, id: '' };
const UDP_PORTS = { bindings: new Map(), subnets: [] };
const addressOf = (host: number): string => `10.0.0.${String(host)}`;

/** Returns a cleaner with `count` tasks. Each read of the table lasts until `finishRead`. */
async function cleanerOf(count: number) {
  const flows = new Ledger<FlowTarget>();
  const hosts = Array.from({ length: count }, (_, index) => index + 1);
  const reads: number[][] = [];
  let read = Promise.withResolvers<number>();
  const cleaner = new ConntrackCleaner(pino({ level: 'silent' }), (isStale) => {
    reads.push(hosts.filter((host) => isStale({ protocol: 6, source: addressOf(host) } as Flow)));
    return read.promise;
  });
  const set = (host: number, target?: FlowTarget): Promise<void> => {
    if (target === undefined) {
      flows.withdraw(OWNER, addressOf(host));
    } else {
      flows.claim(OWNER, addressOf(host), target);
    }
    return cleaner.applied({ flows, udpPorts: UDP_PORTS }, false);
  };
  read.resolve(0);
  await Promise.all(hosts.map((host) => set(host, 'serving')));
  read = Promise.withResolvers();
  reads.length = 0;
  return { hosts, reads, set, finishRead: () => read.resolve(0) };
}

test.each([5, 50])('%i tasks that end during a read of the table share the next one', async (count) => {
  const { hosts, reads, set, finishRead } = await cleanerOf(count);
  const done = hosts.map((host) => set(host));
  finishRead();
  await Promise.all(done);
  expect(reads).toEqual([[1], hosts.slice(1)]);
});

test('keeps the flows of an address that a new task has got in the meantime', async () => {
  const { reads, set, finishRead } = await cleanerOf(3);
  const done = [set(1), set(2), set(3), set(2, 'ending')];
  finishRead();
  await Promise.all(done);
  expect(reads).toEqual([[1], [3]]);
});

/** Encodes a conntrack entry from 10.0.0.<host> to 10.9.9.9. */
function entryOf(host: number): Buffer {
  const tuple = (type: number, from: Buffer, to: Buffer): Buffer =>
    nested(type, [nested(1, [attribute(1, from), attribute(2, to)]), nested(2, [uint8(1, 6)])]);
  const [client, server] = [Buffer.of(10, 0, 0, host), Buffer.of(10, 9, 9, 9)];
  const message = Buffer.concat([Buffer.alloc(20), tuple(1, client, server), tuple(2, server, client)]);
  message.writeUInt32LE(message.length);
  message.writeUInt16LE(1 << 8, 4);
  return message;
}

test('decodes only the entries that contain one of the addresses', () => {
  const datagram = Buffer.concat([1, 2, 3, 4].map(entryOf));
  const sourcesOf = (...addresses: Buffer[]): string[] =>
    decodeFlows(datagram, addresses).flows.map(({ source }) => source);
  expect(sourcesOf(Buffer.of(10, 0, 0, 2), Buffer.of(10, 0, 0, 4))).toEqual(['10.0.0.2', '10.0.0.4']);
  expect(sourcesOf(Buffer.of(10, 0, 0, 7))).toEqual([]);
  expect(decodeFlows(datagram).flows).toHaveLength(4);
});
