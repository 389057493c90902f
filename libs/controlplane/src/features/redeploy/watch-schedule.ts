import { backoffMs } from '@skep/kernel';
import {
  IMAGE_ACTION_LABEL,
  IMAGE_RANGE_LABEL,
  IMAGE_WATCH_LABEL,
  imageRepositoryOf,
  taggedNameOf,
  type Service,
} from '@skep/model';
import { readSetting, settingValue } from '@skep/model/settings';
import { credentialsFor } from '@skep/orchestrator/features/images/credentials';
import { isBusy, versionRangeProblem } from '@skep/orchestrator/features/redeploy/redeploy';
import { noTagMessage } from '@skep/orchestrator/features/services/service-settings';
import type { ReadTx } from '@skep/store';

import { fullTag, parseImageName } from '../../cluster/images/image-name.ts';

const RETRY_MS_MIN = 30_000;
/** The longest backoff after failures, unless the interval is longer. */
const RETRY_MS_MAX = 15 * 60_000;
/** Each delay is shortened by a random share up to this one, so that the polls of many images spread out. */
const JITTER = 0.1;

export type WatchSetting =
  | { readonly type: 'off' }
  | { readonly type: 'invalid'; readonly message: string }
  | ({ readonly type: 'on'; readonly intervalMs: number } & WatchTarget);

interface WatchTarget {
  readonly tag: string;
  /** The watch follows the highest version in this range, starting at `tag`. */
  readonly range?: string | undefined;
  readonly isReportOnly: boolean;
}

export function watchSettingOf({ spec, pendingDelete, isQuarantined }: Service): WatchSetting {
  const isSuspended = pendingDelete === true || isQuarantined === true;
  const interval = readSetting(isSuspended ? undefined : spec.labels, IMAGE_WATCH_LABEL);
  if (!interval.ok) {
    return { type: 'invalid', message: interval.error.message };
  }
  if (interval.value === undefined) {
    return { type: 'off' };
  }
  const { image } = spec.task.container;
  const tag = taggedNameOf(image);
  if (tag === undefined) {
    return { type: 'invalid', message: noTagMessage(image) };
  }
  const range = settingValue(spec.labels, IMAGE_RANGE_LABEL);
  const problem = range === undefined ? undefined : versionRangeProblem(image, range);
  const isReportOnly = settingValue(spec.labels, IMAGE_ACTION_LABEL) === 'notify';
  return problem === undefined
    ? { type: 'on', tag, range, isReportOnly, intervalMs: interval.value }
    : { type: 'invalid', message: problem };
}

export interface WatchedService extends WatchTarget {
  readonly service: Service;
}

/** The services that share one request, because they have the same tag, options and credentials. */
export interface WatchGroup {
  readonly key: string;
  /** The registry and the credentials, to which a rate limit applies. */
  readonly account: string;
  /** The shortest interval of the services. */
  readonly intervalMs: number;
  /** The services that can be updated now. */
  readonly idle: readonly WatchedService[];
}

export function watchGroups(tx: ReadTx): WatchGroup[] {
  const groups = new Map<string, WatchGroup>();
  for (const service of tx.find('service', 'usesImageWatch')) {
    const setting = watchSettingOf(service);
    if (setting.type === 'on') {
      const { tag, range, isReportOnly, intervalMs } = setting;
      // Compared by value, because a stack deploy stores a copy of the same credentials for each service.
      const logins = credentialsFor(tx, { serviceId: service.id, image: tag }).map(
        ({ credentials, helper }) => credentials ?? helper,
      );
      const account = JSON.stringify([imageRepositoryOf(tag).registry, logins]);
      const key = JSON.stringify([fullTag(parseImageName(tag)), range, isReportOnly, account]);
      const group = groups.get(key);
      groups.set(key, {
        key,
        account,
        intervalMs: Math.min(intervalMs, group?.intervalMs ?? Infinity),
        idle: [
          ...(group?.idle ?? []),
          ...(isBusy(tx, service) ? [] : [{ service, tag, range, isReportOnly }]),
        ],
      });
    }
  }
  return [...groups.values()];
}

/** The last poll of a group in this term. */
export interface LastPoll {
  readonly atMs: number;
  /** Consecutive failed polls. */
  readonly failures: number;
  /** A random number in [0, 1). */
  readonly jitter: number;
}

export function nextPollMs(intervalMs: number, last: LastPoll | undefined): number {
  if (last === undefined) {
    return 0;
  }
  const delayMs =
    last.failures === 0
      ? intervalMs
      : backoffMs(last.failures - 1, { baseMs: RETRY_MS_MIN, maxMs: Math.max(intervalMs, RETRY_MS_MAX) });
  return last.atMs + delayMs * (1 - JITTER * last.jitter);
}

export interface PollHistory {
  /** By the key of the group. */
  readonly polls: ReadonlyMap<string, LastPoll>;
  /** The end of the pause of each rate-limited account. */
  readonly pausedUntilMs: ReadonlyMap<string, number>;
}

/** Returns the groups to poll now, the most overdue first. */
export function dueGroups(
  groups: readonly WatchGroup[],
  { polls, pausedUntilMs }: PollHistory,
  nowMs: number,
): WatchGroup[] {
  const dueMs = ({ key, intervalMs }: WatchGroup): number => nextPollMs(intervalMs, polls.get(key));
  return groups
    .filter((group) => group.idle.length > 0 && dueMs(group) <= nowMs)
    .filter(({ account }) => (pausedUntilMs.get(account) ?? 0) <= nowMs)
    .toSorted((a, b) => dueMs(a) - dueMs(b));
}
