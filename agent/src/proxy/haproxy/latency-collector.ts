import { sleep } from '@skep/io/timers';
import { EMPTY_HISTOGRAM, type LatencyHistogram } from '@skep/wire';

import { routeIdOfSlot, type BackendSlots } from '../plan/backend-slots.ts';
import { LATENCY_TABLE } from '../plan/latency-rules.ts';
import type { RuntimeApi } from './runtime-api.ts';

const RELOAD_POLL_MS = 200;
/** Matches a row of the latency table: its key, backend, bucket and counter. */
export const LATENCY_ENTRY = / key=((\w+)\/(\d+)) .*http_req_cnt=(\d+)/g;

type Slots = BackendSlots['byRoute'];

/** Turns the counters of HAProxy's latency table, which restart with each worker, into histograms of new responses. */
export class LatencyCollector {
  readonly #api: Pick<RuntimeApi, 'send'>;
  #pid: string | undefined;
  /** It can still respond for a moment after a reload. */
  #formerPid: string | undefined;
  #counters = new Map<string, number>();
  #histograms = new Map<string, number[]>();
  #isBaseline: boolean;
  #reading: Promise<void> = Promise.resolve();

  /** @param isAdopted whether a previous swarmd has reported the counters of the running worker */
  constructor(api: Pick<RuntimeApi, 'send'>, isAdopted: boolean) {
    this.#api = api;
    this.#isBaseline = isAdopted;
  }

  /** Returns the responses since the last call, by route. `slots` are those of the running worker, if known. */
  async take(slots: Slots | undefined): Promise<ReadonlyMap<string, LatencyHistogram>> {
    await this.#enqueue(slots, 'any');
    const histograms = this.#histograms;
    this.#histograms = new Map();
    return histograms;
  }

  /** Keeps reading the old worker during a reload, because it discards its table when it stops. */
  async during(slots: Slots | undefined, reload: () => Promise<void>): Promise<void> {
    await this.#enqueue(slots, 'any');
    const reloaded = reload().then(() => true);
    while (!(await Promise.race([reloaded, sleep(RELOAD_POLL_MS).then(() => false)]))) {
      await this.#enqueue(slots, 'same');
    }
    this.#formerPid = this.#pid;
  }

  /** Reads one at a time, so that the counters never appear to fall. */
  #enqueue(slots: Slots | undefined, worker: 'any' | 'same'): Promise<void> {
    this.#reading = this.#reading.then(() => slots && this.#read(slots, worker));
    return this.#reading;
  }

  async #read(slots: Slots, worker: 'any' | 'same'): Promise<void> {
    const text = await this.#api.send(`show info; show table ${LATENCY_TABLE}`).catch(() => '');
    const pid = /^Pid: (\d+)$/m.exec(text)?.[1];
    if (pid === undefined || pid === this.#formerPid || (pid !== this.#pid && worker === 'same')) {
      return;
    }
    if (pid !== this.#pid) {
      [this.#formerPid, this.#pid, this.#counters] = [this.#pid, pid, new Map<string, number>()];
    }
    this.#count(text, this.#isBaseline ? {} : slots);
    this.#isBaseline = false;
  }

  #count(table: string, slots: Slots): void {
    const routes = new Map(Object.entries(slots).map(([id, { backend }]) => [backend, routeIdOfSlot(id)]));
    for (const [, key = '', backend = '', bucket, counter] of table.matchAll(LATENCY_ENTRY)) {
      // The counters have 32 bits, and wrap around.
      const increase = (Number(counter) - (this.#counters.get(key) ?? 0)) >>> 0;
      const id = routes.get(backend);
      this.#counters.set(key, Number(counter));
      if (id !== undefined && increase > 0) {
        const histogram = this.#histograms.get(id) ?? [...EMPTY_HISTOGRAM];
        histogram[Number(bucket)] = (histogram[Number(bucket)] ?? 0) + increase;
        this.#histograms.set(id, histogram);
      }
    }
  }
}
