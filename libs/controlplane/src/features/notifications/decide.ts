import { backoffMs, defined } from '@skep/kernel';
import type { NotificationKind, NotificationSeverity, NotificationState, SentAlert } from '@skep/model';
import type { Reason } from '@skep/reasons';

import type { Condition, Evaluation, Subject } from './condition-types.ts';
import { EVENT_MAX_AGE_MS, isOneTimeEvent } from './one-time-events.ts';

/** The hourly rate limit. Lower severities may use only a share of it, which reserves the rest for errors. */
export const HOURLY_MAX = 30;
const RATE_LIMIT_SHARE: Readonly<Record<NotificationSeverity, number>> = {
  info: 0.5,
  warning: 0.75,
  error: 1,
};
const HOUR_MS = 3_600_000;
/** How long a condition must be clear before its alert resolves. If it returns sooner, it is the same alert. */
const RESOLVE_DELAY_MS = 120_000;
/** An alert that fires again within this time is flapping. Its delays before firing and resolving double each time. */
const FLAP_WINDOW_MS = 3_600_000;
const FLAP_DELAY_MAX_MS = 1_800_000;
/** The limit of alert records in the store. Each takes about 70 bytes. */
const RECORDS_MAX = 5000;

const SEVERITIES: readonly NotificationSeverity[] = ['info', 'warning', 'error'];
/** Returns a positive number if `a` is more severe than `b`. */
export const compareSeverity = (a: NotificationSeverity, b: NotificationSeverity): number =>
  SEVERITIES.indexOf(a) - SEVERITIES.indexOf(b);

export interface NoticeItem extends Omit<Subject, 'kind'> {
  readonly reason?: Reason;
}

/**
 * The content of one message: alerts of one kind and cause. The states mean firing, resolved, one-time event and
 * suppressed.
 */
export interface Notice {
  readonly state: 'problem' | 'over' | 'news' | 'held';
  /** Absent in the notice about the rate limit. */
  readonly kind?: NotificationKind;
  /** A resolved notice has the severity of its alert, so that the same channels receive it. */
  readonly severity: NotificationSeverity;
  readonly items: readonly NoticeItem[];
}

/** The timing of a condition as one leader has observed it. A new leader restarts it, which delays the alert. */
export interface Observation {
  readonly severity: NotificationSeverity;
  readonly sinceMs: number;
  /** Since when the condition has had its current severity. */
  readonly gravelyMs: number;
  /** Since when the condition has been clear. */
  readonly goneMs?: number;
  readonly isContinuous?: boolean;
}
export type Observations = ReadonlyMap<string, Observation>;

export interface AlertState {
  /** The replicated state. It is absent before the first evaluation, which skips earlier one-time events. */
  readonly notified: NotificationState | undefined;
  readonly observations: Observations;
}

export interface Decision {
  readonly notices: readonly Notice[];
  /** The state to commit before anything is sent, or undefined if it is unchanged. */
  readonly notified: NotificationState | undefined;
  readonly observations: Observations;
}

/** A notice with the keys of its alerts. */
interface Draft {
  readonly notice: Notice;
  readonly keys: readonly string[];
}

/**
 * Decides which messages to send now. It deduplicates alerts, dampens flapping, and groups alerts with the same cause.
 * An alert that no channel receives does not count towards the rate limit and is not recorded.
 */
export function decide(
  evaluation: Evaluation,
  { notified, observations: before }: AlertState,
  nowMs: number,
  hasReceiver: (notice: Notice) => boolean = () => true,
): Decision {
  const records = new Map(Object.entries(notified?.things ?? {}));
  const observations = observe(evaluation, { records, before }, nowMs);
  if (notified === undefined) {
    const old = evaluation.conditions.filter(({ key }) => isOneTimeEvent(key));
    const skipped = old.map(({ key, severity }) => [key, { atMs: nowMs, severity }] as const);
    return {
      notices: [],
      notified: { things: Object.fromEntries(skipped), sentMs: [] },
      observations,
    };
  }
  // Silenced events are recorded as sent. They may take only half of the records, so they cannot block an alert.
  const dropped = evaluation.conditions
    .filter(({ key, isSilenced }) => isSilenced === true && isOneTimeEvent(key) && !records.has(key))
    .slice(0, Math.max(0, RECORDS_MAX / 2 - records.size));
  dropped.forEach(({ key, severity }) => records.set(key, { atMs: nowMs, severity }));
  const drafts = [
    ...firingDrafts(evaluation, { records, observations }, nowMs).filter(({ notice }) => hasReceiver(notice)),
    ...resolvedDrafts(evaluation, { records, observations }, nowMs),
  ].sort((a, b) => compareSeverity(b.notice.severity, a.notice.severity));
  const sentMs = notified.sentMs.filter((atMs) => nowMs - atMs < HOUR_MS);
  const notices: Notice[] = [];
  let suppressed: Notice | undefined;
  for (const { notice, keys } of drafts) {
    const isNew = notice.state !== 'over';
    if (
      sentMs.length >= HOURLY_MAX * RATE_LIMIT_SHARE[notice.severity] ||
      (isNew && records.size >= RECORDS_MAX)
    ) {
      suppressed ??= notice;
      continue;
    }
    for (const key of keys) {
      records.set(
        key,
        isNew ? firedRecord(records.get(key), notice, nowMs) : resolvedRecord(records.get(key), nowMs),
      );
    }
    sentMs.push(nowMs);
    notices.push(notice);
  }
  const { heldMs } = notified;
  const suppressedToReport = unlessReported(suppressed, heldMs, nowMs);
  if (suppressedToReport !== undefined) {
    notices.push({ state: 'held', severity: suppressedToReport.severity, items: [] });
  }
  return {
    notices,
    observations,
    notified:
      notices.length + dropped.length === 0
        ? undefined
        : defined({
            things: Object.fromEntries(
              [...records].filter(([key, record]) => isRetained(evaluation, key, record, nowMs)),
            ),
            sentMs,
            heldMs: suppressedToReport === undefined ? heldMs : nowMs,
          }),
  };
}

/** The rate limit is reported at most once an hour. */
function unlessReported(
  suppressed: Notice | undefined,
  reportedMs: number | undefined,
  nowMs: number,
): Notice | undefined {
  return reportedMs === undefined || nowMs - reportedMs >= HOUR_MS ? suppressed : undefined;
}

function firedRecord(previous: SentAlert | undefined, { severity }: Notice, atMs: number): SentAlert {
  const times = previous?.overMs === undefined ? previous?.times : (previous.times ?? 0) + 1;
  return defined({ atMs, severity, times });
}

function resolvedRecord(previous: SentAlert | undefined, overMs: number): SentAlert {
  return { atMs: overMs, severity: 'info', ...previous, overMs };
}

function isRetained(
  { subjectOf }: Evaluation,
  key: string,
  { atMs, overMs }: SentAlert,
  nowMs: number,
): boolean {
  if (isOneTimeEvent(key)) {
    return nowMs - atMs < 2 * EVENT_MAX_AGE_MS;
  }
  return subjectOf(key) !== undefined && (overMs === undefined || nowMs - overMs < FLAP_WINDOW_MS);
}

/** Doubles a delay for each time that the alert has fired again. */
function dampenedMs(baseMs: number, { times = 0 }: Pick<SentAlert, 'times'> = {}): number {
  return Math.max(baseMs, backoffMs(times, { baseMs, maxMs: FLAP_DELAY_MAX_MS }));
}

type AlertRecords = ReadonlyMap<string, SentAlert>;

function continued(
  { severity, isContinuous }: Condition,
  previous: Observation | undefined,
  nowMs: number,
): Observation {
  const gravelyMs = previous?.severity === severity ? previous.gravelyMs : nowMs;
  return defined({ severity, sinceMs: previous?.sinceMs ?? nowMs, gravelyMs, isContinuous });
}

function observe(
  { conditions, indeterminate }: Evaluation,
  { records, before }: { readonly records: AlertRecords; readonly before: Observations },
  nowMs: number,
): Observations {
  const observations = new Map(
    conditions.map((each) => [each.key, continued(each, before.get(each.key), nowMs)]),
  );
  const open = [...records].filter(([key, { overMs }]) => overMs === undefined && !isOneTimeEvent(key));
  const openKeys = new Set(open.map(([key]) => key));
  const tolerant = [...before].filter(([, { isContinuous }]) => isContinuous !== true).map(([key]) => key);
  for (const key of new Set([...tolerant, ...openKeys])) {
    if (observations.has(key) || isOneTimeEvent(key)) {
      continue;
    }
    const severity = records.get(key)?.severity ?? 'warning';
    const last: Observation = before.get(key) ?? { severity, sinceMs: nowMs, gravelyMs: nowMs };
    const { goneMs: clearSinceMs, ...previous } = last;
    if (indeterminate.has(key)) {
      observations.set(key, previous);
      continue;
    }
    const sinceMs = clearSinceMs ?? nowMs;
    if (openKeys.has(key) || nowMs - sinceMs < RESOLVE_DELAY_MS) {
      observations.set(key, { ...previous, goneMs: sinceMs });
    }
  }
  return observations;
}

interface KnownAlerts {
  readonly records: AlertRecords;
  readonly observations: Observations;
}

function firingDrafts(
  { conditions }: Evaluation,
  { records, observations }: KnownAlerts,
  nowMs: number,
): readonly Draft[] {
  /** Returns the elapsed fraction of the hold time. The alert is due at 1. */
  const progressOf = (condition: Condition): number => {
    const sent = records.get(condition.key);
    const isOpen = sent !== undefined && (sent.overMs === undefined || isOneTimeEvent(condition.key));
    if (
      isOpen &&
      (isOneTimeEvent(condition.key) || compareSeverity(condition.severity, sent.severity) <= 0)
    ) {
      return 0;
    }
    const seen = observations.get(condition.key);
    const sinceMs = (isOpen ? seen?.gravelyMs : seen?.sinceMs) ?? nowMs;
    const holdMs = dampenedMs(condition.holdMs, sent);
    return holdMs === 0 ? 1 : (nowMs - sinceMs) / holdMs;
  };
  const groups = Map.groupBy(
    conditions
      .filter(({ isSilenced }) => isSilenced !== true)
      .map((condition) => ({ condition, ripe: progressOf(condition) })),
    ({ condition }) => groupKey(condition),
  );
  return [...groups.values()].flatMap((group): Draft[] => {
    if (!group.some(({ ripe: progress }) => progress >= 1)) {
      return [];
    }
    // Alerts with the same cause that are almost due join the message.
    const sent = group.filter(({ ripe: progress }) => progress >= 0.5).map(({ condition }) => condition);
    const [{ key, kind, severity }] = sent as [Condition];
    const items = sent.map(({ name, stack, metric, reason }): NoticeItem =>
      defined({ name, stack, metric, reason }),
    );
    const state = isOneTimeEvent(key) ? 'news' : 'problem';
    return [{ notice: { state, kind, severity, items }, keys: sent.map((each) => each.key) }];
  });
}

/** Returns a key that is equal for conditions with the same root cause. */
function groupKey({ key, kind, severity, reason }: Condition): string {
  let { code, cause } = reason;
  while (cause !== undefined) {
    ({ code, cause } = cause);
  }
  return [isOneTimeEvent(key), kind, severity, code].join();
}

function resolvedDrafts(
  { subjectOf }: Evaluation,
  { records, observations }: KnownAlerts,
  nowMs: number,
): readonly Draft[] {
  const resolved = [...records].flatMap(([key, record]) => {
    const clearSinceMs = observations.get(key)?.goneMs;
    const subject = subjectOf(key);
    const isResolved =
      record.overMs === undefined &&
      clearSinceMs !== undefined &&
      nowMs - clearSinceMs >= dampenedMs(RESOLVE_DELAY_MS, record);
    return isResolved && subject !== undefined ? [{ key, record, subject }] : [];
  });
  const groups = Map.groupBy(resolved, ({ subject, record }) =>
    [subject.kind, subject.metric, record.severity].join(),
  );
  return [...groups.values()].map((group): Draft => {
    const [{ record, subject }] = group as [(typeof group)[number]];
    const items = group.map(({ subject: { name, stack, metric, code } }): NoticeItem =>
      defined({ name, stack, metric, code }),
    );
    return {
      notice: { state: 'over', kind: subject.kind, severity: record.severity, items },
      keys: group.map(({ key }) => key),
    };
  });
}
