import { setImmediate } from 'node:timers/promises';

import { SwarmError, parseIp } from '@skep/kernel';

import { closeFd, openFilterSocket, receiveNow, sendBlocking } from '../kernel/libc.ts';
import { encodeBatch, ipBytes } from '../kernel/netlink.ts';
import { LIST_FLOWS, decodeFlows, deleteFlow, type Flow } from './conntrack-message.ts';

const DATAGRAM_BYTES = 64 * 1024;
const DELETIONS_PER_BATCH = 500;
/** Datagrams of the dump to read before yielding to the event loop. */
const DATAGRAMS_PER_YIELD = 16;
/** A search for more addresses costs as much as decoding all entries. */
const SEARCHED_ADDRESSES_MAX = 64;

/**
 * Deletes the matching conntrack entries in the host namespace, so that their next packet passes the NAT rules again.
 * If `addresses` is given, each match has one of them. Returns their number. @throws SwarmError `unavailable`.
 */
export async function deleteFlows(
  isStale: (flow: Flow) => boolean,
  addresses?: readonly string[],
): Promise<number> {
  const searched =
    addresses === undefined || addresses.length > SEARCHED_ADDRESSES_MAX
      ? undefined
      : addresses.flatMap((address) => parseIp(address) ?? []).map(ipBytes);
  const fd = openFilterSocket();
  try {
    const stale = await findFlows(fd, isStale, searched);
    for (let done = 0; done < stale.length; done += DELETIONS_PER_BATCH) {
      await sendBlocking(fd, encodeBatch(stale.slice(done, done + DELETIONS_PER_BATCH).map(deleteFlow), 2));
      // Errors are ignored, because an entry may have expired in the meantime.
      discardAcks(fd);
    }
    return stale.length;
  } finally {
    closeFd(fd);
  }
}

function discardAcks(fd: number): void {
  const buffer = Buffer.alloc(DATAGRAM_BYTES);
  let length: number;
  do {
    length = receiveNow(fd, buffer);
  } while (length > 0);
}

async function findFlows(
  fd: number,
  matches: (flow: Flow) => boolean,
  addresses?: readonly Buffer[],
): Promise<Flow[]> {
  await sendBlocking(fd, encodeBatch([LIST_FLOWS], 1));
  const found: Flow[] = [];
  const buffer = Buffer.alloc(DATAGRAM_BYTES);
  for (let parts = 1; ; parts += 1) {
    const length = receiveNow(fd, buffer);
    if (length <= 0) {
      throw new SwarmError('unavailable', 'the kernel returned an incomplete list of conntrack entries');
    }
    const { flows, isLast } = decodeFlows(buffer.subarray(0, length), addresses);
    found.push(...flows.filter(matches));
    if (isLast) {
      return found;
    }
    if (parts % DATAGRAMS_PER_YIELD === 0) {
      await setImmediate();
    }
  }
}
