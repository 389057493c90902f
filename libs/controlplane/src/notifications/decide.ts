import { defined } from '@skep/kernel';
import type { NotificationKind, NotificationSeverity, Notified, ToldThing } from '@skep/model';
import type { Finding } from '@skep/reasons';

import { NEWS_MS, isNews, type Condition, type Situation, type Subject } from './conditions.ts';

/** The hourly rate limit. Lower severities may use only a share of it, which reserves the rest for errors. */
export const HOURLY_MAX = 30;
const SHARE: Readonly<Record<NotificationSeverity, number>> = { info: 0.5, warning: 0.75, error: 1 };
const HOUR_MS = 3_600_000;
/** How long a condition must be clear before its alert resolves. If it returns sooner, it is the same alert. */
const CALM_MS = 120_000;
/** An alert that fires again within this time is flapping. Its delays before firing and resolving double each time. */
const AGAIN_MS = 3_600_000;
const PATIENCE_MAX_MS = 1_800_000;
/** The limit of alert records in the store. Each takes about 70 bytes. */
const THINGS_MAX = 5000;

const GRAVITY: readonly NotificationSeverity[] = ['info', 'warning', 'error'];
/** Returns a positive number if `a` is more severe than `b`. */
export const graver = (a: NotificationSeverity, b: NotificationSeverity): number =>
  GRAVITY.indexOf(a) - GRAVITY.indexOf(b);

export interface NoticeItem extends Omit<Subject, 'kind'> {
  readonly finding?: Finding;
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
export interface Watched {
  readonly severity: NotificationSeverity;
  readonly sinceMs: number;
  /** Since when the condition has had its current severity. */
  readonly gravelyMs: number;
  /** Since when the condition has been clear. */
  readonly goneMs?: number;
}
export type Watch = ReadonlyMap<string, Watched>;

export interface Memory {
  /** The replicated state. It is absent before the first evaluation, which skips earlier one-time events. */
  readonly notified: Notified | undefined;
  readonly watch: Watch;
}

export interface Decision {
  readonly notices: readonly Notice[];
  /** The state to commit before anything is sent, or undefined if it is unchanged. */
  readonly notified: Notified | undefined;
  readonly watch: Watch;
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
  situation: Situation,
  { notified, watch: before }: Memory,
  nowMs: number,
  isWanted: (notice: Notice) => boolean = () => true,
): Decision {
  const things = new Map(Object.entries(notified?.things ?? {}));
  const watch = watched(situation, { things, before }, nowMs);
  if (notified === undefined) {
    const old = situation.conditions.filter(({ key }) => isNews(key));
    const told = old.map(({ key, severity }) => [key, { atMs: nowMs, severity }] as const);
    return { notices: [], notified: { things: Object.fromEntries(told), sentMs: [] }, watch };
  }
  const drafts = [
    ...troubles(situation, { things, watch }, nowMs).filter(({ notice }) => isWanted(notice)),
    ...recoveries(situation, { things, watch }, nowMs),
  ].sort((a, b) => graver(b.notice.severity, a.notice.severity));
  const sentMs = notified.sentMs.filter((atMs) => nowMs - atMs < HOUR_MS);
  const notices: Notice[] = [];
  let held: Notice | undefined;
  for (const { notice, keys } of drafts) {
    const isNew = notice.state !== 'over';
    if (sentMs.length >= HOURLY_MAX * SHARE[notice.severity] || (isNew && things.size >= THINGS_MAX)) {
      held ??= notice;
      continue;
    }
    for (const key of keys) {
      things.set(key, isNew ? toldNow(things.get(key), notice, nowMs) : overNow(things.get(key), nowMs));
    }
    sentMs.push(nowMs);
    notices.push(notice);
  }
  const { heldMs } = notified;
  const heldNow = notYetSaid(held, heldMs, nowMs);
  if (heldNow !== undefined) {
    notices.push({ state: 'held', severity: heldNow.severity, items: [] });
  }
  return {
    notices,
    watch,
    notified:
      notices.length === 0
        ? undefined
        : defined({
            things: Object.fromEntries(
              [...things].filter(([key, thing]) => isKept(situation, key, thing, nowMs)),
            ),
            sentMs,
            heldMs: heldNow === undefined ? heldMs : nowMs,
          }),
  };
}

/** The rate limit is reported at most once an hour. */
function notYetSaid(held: Notice | undefined, saidMs: number | undefined, nowMs: number): Notice | undefined {
  return saidMs === undefined || nowMs - saidMs >= HOUR_MS ? held : undefined;
}

function toldNow(former: ToldThing | undefined, { severity }: Notice, atMs: number): ToldThing {
  const times = former?.overMs === undefined ? former?.times : (former.times ?? 0) + 1;
  return defined({ atMs, severity, times });
}

function overNow(former: ToldThing | undefined, overMs: number): ToldThing {
  return { atMs: overMs, severity: 'info', ...former, overMs };
}

function isKept({ subjectOf }: Situation, key: string, { atMs, overMs }: ToldThing, nowMs: number): boolean {
  if (isNews(key)) {
    return nowMs - atMs < 2 * NEWS_MS;
  }
  return subjectOf(key) !== undefined && (overMs === undefined || nowMs - overMs < AGAIN_MS);
}

/** Doubles a delay for each time that the alert has fired again. */
function patience(baseMs: number, { times = 0 }: Pick<ToldThing, 'times'> = {}): number {
  return Math.max(baseMs, Math.min(baseMs * 2 ** times, PATIENCE_MAX_MS));
}

type Things = ReadonlyMap<string, ToldThing>;

function watched(
  { conditions, unsure }: Situation,
  { things, before }: { readonly things: Things; readonly before: Watch },
  nowMs: number,
): Watch {
  const watch = new Map<string, Watched>();
  for (const { key, severity } of conditions) {
    const former = before.get(key);
    const gravelyMs = former?.severity === severity ? former.gravelyMs : nowMs;
    watch.set(key, { severity, sinceMs: former?.sinceMs ?? nowMs, gravelyMs });
  }
  const open = [...things].filter(([key, { overMs }]) => overMs === undefined && !isNews(key));
  const openKeys = new Set(open.map(([key]) => key));
  for (const key of new Set([...before.keys(), ...openKeys])) {
    if (watch.has(key) || isNews(key)) {
      continue;
    }
    const severity = things.get(key)?.severity ?? 'warning';
    const last: Watched = before.get(key) ?? { severity, sinceMs: nowMs, gravelyMs: nowMs };
    const { goneMs, ...former } = last;
    if (unsure.has(key)) {
      watch.set(key, former);
      continue;
    }
    const sinceMs = goneMs ?? nowMs;
    if (openKeys.has(key) || nowMs - sinceMs < CALM_MS) {
      watch.set(key, { ...former, goneMs: sinceMs });
    }
  }
  return watch;
}

interface Seen {
  readonly things: Things;
  readonly watch: Watch;
}

function troubles({ conditions }: Situation, { things, watch }: Seen, nowMs: number): readonly Draft[] {
  /** Returns the elapsed fraction of the hold time. The alert is due at 1. */
  const ripeness = (condition: Condition): number => {
    const told = things.get(condition.key);
    const isOpen = told !== undefined && (told.overMs === undefined || isNews(condition.key));
    if (isOpen && (isNews(condition.key) || graver(condition.severity, told.severity) <= 0)) {
      return 0;
    }
    const seen = watch.get(condition.key);
    const sinceMs = (isOpen ? seen?.gravelyMs : seen?.sinceMs) ?? nowMs;
    const wantedMs = patience(condition.holdMs, told);
    return wantedMs === 0 ? 1 : (nowMs - sinceMs) / wantedMs;
  };
  const groups = Map.groupBy(
    conditions.map((condition) => ({ condition, ripe: ripeness(condition) })),
    ({ condition }) => groupOf(condition),
  );
  return [...groups.values()].flatMap((group): Draft[] => {
    if (!group.some(({ ripe }) => ripe >= 1)) {
      return [];
    }
    // Alerts with the same cause that are almost due join the message.
    const told = group.filter(({ ripe }) => ripe >= 0.5).map(({ condition }) => condition);
    const [{ key, kind, severity }] = told as [Condition];
    const items = told.map(({ name, stack, finding }): NoticeItem => defined({ name, stack, finding }));
    const state = isNews(key) ? 'news' : 'problem';
    return [{ notice: { state, kind, severity, items }, keys: told.map((each) => each.key) }];
  });
}

/** Returns a key that is equal for conditions with the same root cause. */
function groupOf({ key, kind, severity, finding }: Condition): string {
  let { code, cause } = finding;
  while (cause !== undefined) {
    ({ code, cause } = cause);
  }
  return [isNews(key), kind, severity, code].join();
}

function recoveries({ subjectOf }: Situation, { things, watch }: Seen, nowMs: number): readonly Draft[] {
  const over = [...things].flatMap(([key, thing]) => {
    const goneMs = watch.get(key)?.goneMs;
    const subject = subjectOf(key);
    const isOver =
      thing.overMs === undefined && goneMs !== undefined && nowMs - goneMs >= patience(CALM_MS, thing);
    return isOver && subject !== undefined ? [{ key, thing, subject }] : [];
  });
  const groups = Map.groupBy(over, ({ subject, thing }) => `${subject.kind} ${thing.severity}`);
  return [...groups.values()].map((group): Draft => {
    const [{ thing, subject }] = group as [(typeof group)[number]];
    const items = group.map(({ subject: { name, stack } }): NoticeItem => defined({ name, stack }));
    return {
      notice: { state: 'over', kind: subject.kind, severity: thing.severity, items },
      keys: group.map(({ key }) => key),
    };
  });
}
