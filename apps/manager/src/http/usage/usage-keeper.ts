import { setImmediate as nextTurn } from 'node:timers/promises';

import { Inject, Injectable, type OnApplicationBootstrap, type OnApplicationShutdown } from '@nestjs/common';
import type { ControlPlane } from '@skep/controlplane';
import { UsageHistory, UsageSample, type UsageChanges } from '@skep/controlplane/usage-history';
import { SwarmError, decodeCbor, encodeCbor, errorMessage, type Clock } from '@skep/kernel';
import type { Logger } from 'pino';

import { CBOR_TYPE } from '../../request/body.ts';
import { UsageHours } from '../../history/usage-hours.ts';
import { CLOCK, CONTROL_PLANE, LOGGER, USAGE_HISTORY } from '../../core/tokens.ts';

/** Where managers ask the leader for what is new in the history, with `since` and `after`, and give it what it lacks. */
export const USAGE_CHANGES_PATH = '/internal/v1/usage-changes';

/** As often as nodes measure at most. */
const LOOK_MS = 10_000;
/** The other managers ask at every third look. */
const LOOKS_PER_QUESTION = 3;
/** Nodes looked at in one go: requests are answered in between. */
const NODES_AT_ONCE = 20;
/** The way between managers takes 10 MiB at a time, and has more to do. */
const PART_BYTES = 1024 * 1024;
/** More parts than any history has. */
const PARTS_MAX = 100;
/** Things whose news are taken in one go. */
const SERIES_AT_ONCE = 500;
/** What a new leader has measured may lie before what the last one told: their clocks differ. */
const OVERLAP_MS = 120_000;

const PASSING: ReadonlySet<string> = new Set(['unavailable', 'not_leader', 'deadline_exceeded']);

/**
 * Keeps the history of use on each manager: the leader writes it from what nodes tell, and the others fetch what is new, so
 * that the next leader has the past. One that was restarted and is elected at once gets the past from them. It is in memory;
 * the database gets the hours.
 */
@Injectable()
export class UsageKeeper implements OnApplicationBootstrap, OnApplicationShutdown {
  #timer: NodeJS.Timeout | undefined;
  #looks = 0;
  #isBusy = false;
  #lastError: string | undefined;
  /** All before is here, as far as the leader knew it that told it last. */
  #untilMs = 0;
  #toldBy: string | undefined;
  /** The leader's history that this one was last brought in line with: its term and begin. */
  #evenWith: string | undefined;
  /** Its present time as a leader. */
  #leads: { readonly term: number; readonly sinceMs: number } | undefined;

  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(UsageHours) private readonly hours: Pick<UsageHours, 'write' | 'beginAgain'>,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly logger: Logger,
    @Inject(USAGE_HISTORY) readonly history: UsageHistory,
  ) {}

  onApplicationBootstrap(): void {
    this.#timer = setInterval(() => void this.look(), LOOK_MS).unref();
  }

  onApplicationShutdown(): void {
    clearInterval(this.#timer);
  }

  async look(): Promise<void> {
    if (this.#isBusy) {
      return;
    }
    this.#isBusy = true;
    try {
      this.history.tidy(this.clock.nowMs());
      await this.#bringUpToDate();
      if (this.#untilMs > 0) {
        await this.hours.write(this.history, this.clock.nowMs());
      }
      this.#lastError = undefined;
    } catch (error: unknown) {
      const err = errorMessage(error);
      // A change of the leader passes; what lasts is worth a line, but not one every ten seconds.
      const isPassing = error instanceof SwarmError && PASSING.has(error.code);
      this.logger[isPassing || err === this.#lastError ? 'debug' : 'warn'](
        { err },
        'failed to update the usage history',
      );
      this.#lastError = err;
    } finally {
      this.#isBusy = false;
    }
  }

  /** What another manager lacks. */
  changes(sinceMs: number, after: string): Uint8Array {
    return encodeCbor(
      this.history.changes({ sinceMs, after }, { nowMs: this.clock.nowMs(), bytesMax: PART_BYTES }),
    );
  }

  /** What another manager remembers of the time before this one, the leader, began. */
  async take(changes: Uint8Array): Promise<void> {
    await this.#merge(decodeCbor(changes) as UsageChanges);
    this.hours.beginAgain();
  }

  async #bringUpToDate(): Promise<void> {
    const { isLeader, leader } = this.controlPlane.status();
    if (isLeader) {
      await this.#measure();
      return;
    }
    this.#leads = undefined;
    if (leader !== undefined && this.#looks % LOOKS_PER_QUESTION === 0) {
      await this.#ask(leader.nodeId);
    }
    this.#looks += 1;
  }

  async #measure(): Promise<void> {
    const usage = this.controlPlane.usage();
    const atMs = this.clock.nowMs();
    const nodes = this.controlPlane.view((tx) => tx.list('node'));
    if (!this.#isSettled(Math.max(0, ...nodes.map(({ id }) => usage.node(id)?.everyMs ?? 0)))) {
      return;
    }
    const sample = new UsageSample(this.history, atMs);
    for (let first = 0; first < nodes.length; first += NODES_AT_ONCE) {
      this.controlPlane.view((tx) => {
        nodes.slice(first, first + NODES_AT_ONCE).forEach((node) => {
          sample.add(tx, usage, node);
        });
      });
      await nextTurn();
    }
    if (this.controlPlane.status().isLeader) {
      for (const _stop of sample.finish()) {
        await nextTurn();
      }
      this.#untilMs = atMs;
      this.#toldBy = undefined;
    }
  }

  /** A new leader hears of the nodes one after the other, and knows their pace from the second report on: sums wait for all. */
  #isSettled(everyMs: number): boolean {
    const nowMs = this.clock.monotonicMs();
    const { term } = this.controlPlane.status();
    // Who lost an election and won the next between two looks has an empty book as well.
    if (this.#leads?.term !== term) {
      this.#leads = { term, sinceMs: nowMs };
    }
    return everyMs > 0 && nowMs - this.#leads.sinceMs >= 2 * everyMs;
  }

  async #ask(leaderId: string): Promise<void> {
    const sinceMs = this.#toldBy === leaderId ? this.#untilMs : Math.max(0, this.#untilMs - OVERLAP_MS);
    let untilMs: number | undefined;
    let after = '';
    for (let part = 0; part < PARTS_MAX; part += 1) {
      const query = new URLSearchParams({ since: String(sinceMs), after });
      const answer = await this.controlPlane.forward({
        method: 'GET',
        path: `${USAGE_CHANGES_PATH}?${query.toString()}`,
        headers: {},
      });
      if (answer.status !== 200) {
        // A leader of an older version has no history.
        return;
      }
      const changes = decodeCbor(answer.body) as UsageChanges;
      await this.#merge(changes);
      // The first part is the oldest: what came to its things since then is asked for next time.
      untilMs ??= changes.untilMs;
      if (changes.next === undefined) {
        this.#untilMs = untilMs;
        this.#toldBy = leaderId;
        await this.#evenOut(changes);
        return;
      }
      after = changes.next;
    }
  }

  /**
   * Gives the leader what it lacks, or fetches all of it anew when it was given more than it had. Once for each begin that it
   * tells: what does not help would not help the next time either.
   */
  async #evenOut(told: UsageChanges): Promise<void> {
    const reach = this.history.reachBeside(told);
    const leaders = `${String(this.controlPlane.status().term)}/${String(told.beginMs)}`;
    if (reach === 'same' || leaders === this.#evenWith) {
      return;
    }
    if (reach === 'longer') {
      await this.#give(told.untilMs);
    } else {
      this.#untilMs = 0;
      this.hours.beginAgain();
    }
    this.#evenWith = leaders;
  }

  /** Steps that were over at a time of the leader's clock: those after it are its own. */
  async #give(nowMs: number): Promise<void> {
    for (let after: string | undefined = ''; after !== undefined;) {
      const changes: UsageChanges = this.history.changes(
        { sinceMs: 0, after },
        { nowMs, bytesMax: PART_BYTES },
      );
      const answer = await this.controlPlane.forward({
        method: 'POST',
        path: USAGE_CHANGES_PATH,
        headers: { 'content-type': CBOR_TYPE },
        body: Buffer.from(encodeCbor(changes)),
      });
      after = answer.status === 204 ? changes.next : undefined;
    }
  }

  /** Requests are answered in between. */
  async #merge(changes: UsageChanges): Promise<void> {
    for (let first = 0; first < changes.series.length; first += SERIES_AT_ONCE) {
      this.history.merge({ ...changes, series: changes.series.slice(first, first + SERIES_AT_ONCE) });
      await nextTurn();
    }
  }
}
