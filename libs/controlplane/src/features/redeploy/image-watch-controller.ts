import { SwarmError, errorMessage, isSwarmError } from '@skep/kernel';
import { IMAGE_RANGE_LABEL, type Service } from '@skep/model';
import { highestVersion } from '@skep/orchestrator/features/redeploy/redeploy';

import type { Controller, ControllerPorts, Term } from '../../consensus/leadership/controller.ts';
import type { ChangesState } from '../../consensus/state/state-access.ts';
import { planRedeploy, type RedeployImages } from './redeploy.ts';
import { WatchRecorder } from './watch-recorder.ts';
import {
  dueGroups,
  watchGroups,
  watchSettingOf,
  type LastPoll,
  type WatchGroup,
  type WatchedService,
} from './watch-schedule.ts';

/** The interval between two checks for due polls. */
const TICK_MS = 2000;
/** A new leader waits for the nodes to connect and report their images. */
const START_DELAY_MS = 5000;
const POLLS_MAX = 4;
/** The delay before a finished poll is followed by the next due one. */
const NEXT_POLL_MS = 250;
/** The pause after a rate limit. A node remembers a registry's `Retry-After` for at most this long. */
const RATE_LIMIT_PAUSE_MS = 10 * 60_000;
/** These errors are common during a failover, so they are recorded only if the next check fails too. */
const TRANSIENT_CODES: ReadonlySet<string> = new Set([
  'unavailable',
  'deadline_exceeded',
  'not_leader',
  'cancelled',
]);

export interface ImageWatchPorts extends ChangesState, ControllerPorts {
  readonly images: RedeployImages;
  readonly newId: () => string;
  /** Returns a number in [0, 1). */
  readonly random: () => number;
}

/** Polls the tags of services that have the image watch label, and updates a service when its tag has a new digest. */
export class ImageWatchController implements Controller {
  readonly #ports: ImageWatchPorts;
  readonly #term: Term;
  readonly #recorder: WatchRecorder;
  readonly #startMs: number;
  readonly #polls = new Map<string, LastPoll>();
  readonly #pausedUntilMs = new Map<string, number>();
  /** The keys of the groups that are being polled. */
  readonly #polling = new Set<string>();
  /** The IDs of the services whose last check failed. */
  readonly #failing = new Set<string>();

  constructor(ports: ImageWatchPorts, term: Term) {
    this.#ports = ports;
    this.#term = term;
    this.#recorder = new WatchRecorder(ports, term.signal);
    this.#startMs = ports.clock.monotonicMs() + START_DELAY_MS;
  }

  async reconcile(): Promise<number> {
    const nowMs = this.#ports.clock.monotonicMs();
    if (nowMs < this.#startMs) {
      return TICK_MS;
    }
    const groups = this.#ports.view(watchGroups);
    const services = this.#ports.view((tx) => tx.find('service', 'usesImageWatch'));
    prune(this.#polls, groups, ({ key }) => key);
    prune(this.#pausedUntilMs, groups, ({ account }) => account);
    prune(this.#failing, services, ({ id }) => id);
    const waiting = groups.filter(({ key }) => !this.#polling.has(key));
    const due = dueGroups(waiting, { polls: this.#polls, pausedUntilMs: this.#pausedUntilMs }, nowMs);
    for (const group of due.slice(0, POLLS_MAX - this.#polling.size)) {
      void this.#poll(group);
    }
    await this.#recordSettings(services);
    return TICK_MS;
  }

  /** Reports watches that cannot run, and removes the state of those that were disabled. */
  async #recordSettings(services: readonly Service[]): Promise<void> {
    for (const service of services) {
      const setting = watchSettingOf(service);
      if (setting.type === 'invalid') {
        await this.#recorder.fail(service, setting.message, this.#ports.clock.nowMs());
      } else if (setting.type === 'off' && service.redeploy !== undefined) {
        await this.#recorder.clear(service);
      }
    }
  }

  async #poll({ key, account, idle }: WatchGroup): Promise<void> {
    const { images, clock, random } = this.#ports;
    this.#polling.add(key);
    let request: Promise<string> | undefined;
    let listing: Promise<readonly string[]> | undefined;
    const pauseAtRateLimit = (error: unknown): never => {
      if (isSwarmError(error, 'resource_exhausted')) {
        this.#pausedUntilMs.set(account, clock.monotonicMs() + RATE_LIMIT_PAUSE_MS);
      }
      throw error;
    };
    const shared: RedeployImages = {
      originOf: (service, tag) => images.originOf(service, tag),
      compareTasks: (service, digest) => images.compareTasks(service, digest),
      verify: async (service, image) => images.verify?.(service, image),
      registryDigest: (service, tag) =>
        (request ??= images.registryDigest(service, tag).catch(pauseAtRateLimit)),
      registryTags: (service, tag) => (listing ??= images.registryTags(service, tag).catch(pauseAtRateLimit)),
    };
    const results = await Promise.all(idle.map((watched) => this.#check(watched, shared)));
    const failures = results.includes(true) ? 0 : (this.#polls.get(key)?.failures ?? 0) + 1;
    this.#polls.set(key, { atMs: clock.monotonicMs(), failures, jitter: random() });
    this.#polling.delete(key);
    this.#term.wake(NEXT_POLL_MS);
  }

  /** Returns false if the check failed. It never throws. */
  async #check(watched: WatchedService, images: RedeployImages): Promise<boolean> {
    const { service, isReportOnly } = watched;
    try {
      const tag = await followedTag(images, watched);
      const plan = await planRedeploy(images, { trigger: 'watch', service, tag, isReportOnly });
      await (isReportOnly
        ? this.#recorder.report(plan, this.#ports.clock.nowMs())
        : this.#recorder.apply(plan));
      this.#failing.delete(service.id);
      if (plan.decision.type === 'update' && !isReportOnly) {
        this.#ports.log.info(
          { service: service.spec.name, image: plan.image },
          'image watch updated a service',
        );
      }
      return true;
    } catch (error) {
      if (!this.#term.signal.aborted && !isSwarmError(error, 'version_conflict')) {
        await this.#recordFailure(service, error);
      }
      return false;
    }
  }

  async #recordFailure(service: Service, error: unknown): Promise<void> {
    const { log, clock } = this.#ports;
    const reason = errorMessage(error);
    log.warn({ service: service.spec.name, reason }, 'image watch failed');
    const isRepeated = this.#failing.has(service.id);
    this.#failing.add(service.id);
    if (isRepeated || !isSwarmError(error) || !TRANSIENT_CODES.has(error.code)) {
      await this.#recorder.fail(service, reason, clock.nowMs()).catch((failure: unknown) => {
        log.warn(
          { service: service.spec.name, reason: errorMessage(failure) },
          'failed to record an image watch error',
        );
      });
    }
  }
}

/** @throws SwarmError `not_found` if the range has no version to follow. */
async function followedTag(images: RedeployImages, { service, tag, range }: WatchedService): Promise<string> {
  const followed =
    range === undefined ? tag : highestVersion(tag, range, await images.registryTags(service, tag));
  if (followed === undefined) {
    throw new SwarmError(
      'not_found',
      `the range ${range ?? ''} contains neither ${tag} nor a higher version with a tag of the same format; change the label ${IMAGE_RANGE_LABEL} or the image`,
    );
  }
  return followed;
}

/** Removes the entries whose key belongs to none of the items. */
function prune<T>(
  entries: Map<string, unknown> | Set<string>,
  items: readonly T[],
  keyOf: (item: T) => string,
): void {
  const used = new Set(entries.size === 0 ? [] : items.map(keyOf));
  for (const key of entries.keys()) {
    if (!used.has(key)) {
      entries.delete(key);
    }
  }
}
