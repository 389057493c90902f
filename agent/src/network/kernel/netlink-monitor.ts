import { closeFd, openMonitorSocket, receiveNotification } from './libc.ts';
import { FILTER_GROUPS, ROUTE_GROUPS, decodeRemovals, decodeNftEvents } from './notifications.ts';
import type { NftEvent } from './notifications.ts';

const DATAGRAM_BYTES = 64 * 1024;

/** The changes, by any program, since the last read. */
export interface NetlinkEvents {
  /** Keys of addresses, routes and rules that were removed. */
  readonly removed: readonly string[];
  readonly tables: readonly NftEvent[];
  /** Whether the socket buffer overflowed and notifications were lost. */
  readonly isIncomplete: boolean;
}

/**
 * Subscribes to netlink notifications in the current namespace. The kernel queues them until they are polled: Node
 * cannot wait on a netlink socket, and a thread or child process for it would cost more than polling.
 */
export class NetlinkMonitor {
  readonly #routes: number;
  readonly #filters: number;
  readonly #buffer = Buffer.alloc(DATAGRAM_BYTES);

  constructor() {
    this.#routes = openMonitorSocket('routes', ROUTE_GROUPS);
    try {
      this.#filters = openMonitorSocket('filters', FILTER_GROUPS);
    } catch (error) {
      closeFd(this.#routes);
      throw error;
    }
  }

  read(): NetlinkEvents {
    const removed = this.#drain(this.#routes, decodeRemovals);
    const tables = this.#drain(this.#filters, decodeNftEvents);
    return {
      removed: removed.items,
      tables: tables.items,
      isIncomplete: removed.isIncomplete || tables.isIncomplete,
    };
  }

  close(): void {
    closeFd(this.#routes);
    closeFd(this.#filters);
  }

  #drain<T>(fd: number, decode: (datagram: Buffer) => T[]): { items: T[]; isIncomplete: boolean } {
    const items: T[] = [];
    let isIncomplete = false;
    for (;;) {
      const length = receiveNotification(fd, this.#buffer);
      if (length === 0) {
        return { items, isIncomplete };
      }
      if (length === 'lost') {
        isIncomplete = true;
      } else {
        items.push(...decode(this.#buffer.subarray(0, length)));
      }
    }
  }
}
