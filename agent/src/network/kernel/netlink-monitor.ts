import { closeFd, openMonitorSocket, receiveNotification, signalOnData } from './libc.ts';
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
 * Subscribes to netlink notifications in the current namespace. The kernel queues them until they are read. Node cannot
 * wait on a netlink socket, so a signal announces the first one after each read.
 */
export class NetlinkMonitor {
  readonly #routes: number;
  readonly #filters: number;
  readonly #buffer = Buffer.alloc(DATAGRAM_BYTES);

  readonly #onSignal: () => void;

  /** `onEvents` is called once after each {@link read}, when there may be more. */
  constructor(onEvents: () => void) {
    this.#onSignal = () => {
      // A host may change thousands of routes a second.
      this.#setSignals(false);
      onEvents();
    };
    this.#routes = openMonitorSocket('routes', ROUTE_GROUPS);
    try {
      this.#filters = openMonitorSocket('filters', FILTER_GROUPS);
    } catch (error) {
      closeFd(this.#routes);
      throw error;
    }
    process.on('SIGURG', this.#onSignal);
  }

  read(): NetlinkEvents {
    this.#setSignals(true);
    const removed = this.#drain(this.#routes, decodeRemovals);
    const tables = this.#drain(this.#filters, decodeNftEvents);
    return {
      removed: removed.items,
      tables: tables.items,
      isIncomplete: removed.isIncomplete || tables.isIncomplete,
    };
  }

  close(): void {
    process.off('SIGURG', this.#onSignal);
    closeFd(this.#routes);
    closeFd(this.#filters);
  }

  #setSignals(isOn: boolean): void {
    [this.#routes, this.#filters].forEach((fd) => signalOnData(fd, isOn));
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
