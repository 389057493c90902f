'use client';

import { useEffect, useRef } from 'react';
import { useFormatter, useTranslations } from 'use-intl';

import type { Reader } from '@skep/reasons';

import { call } from '../../api/call.ts';
import { HISTORY_LAG_MS } from '../../api/use-history-caught-up.ts';
import { useReasonTexts } from '../../i18n/provider.tsx';
import { endedRollouts, findEndEvent, rolloutsOf, type EndedRollout } from '../../live/activity.ts';
import { useRows } from '../../live/live.tsx';
import type { EventRow } from '../../live/rows.ts';
import { routes } from '../../navigation/routes.ts';
import { usePreferences } from '../../ui/browser/preferences.ts';

/** Number of recent events searched for the outcomes of updates. */
const EVENTS_LIMIT = 500;
/** Bounds the retries, because other users' updates never appear among this user's events. */
const TRIES_MAX = 2;

/** More simultaneous results are merged into one notification. */
const NOTIFICATIONS_MAX = 4;

interface Formatters extends Reader {
  readonly many: (numbers: { readonly count: number; readonly bad: number }) => string;
}

/** Shows a browser notification when one of the user's updates ends while the tab is hidden, if enabled. */
export function useRolloutNotifications(): void {
  const services = useRows('services');
  const { tellRollouts } = usePreferences();
  const t = useTranslations('notifications');
  const texts = useReasonTexts();
  const format = useFormatter();
  const before = useRef<ReturnType<typeof rolloutsOf>>(new Map());
  useEffect(() => {
    const current = rolloutsOf(services);
    const ended = endedRollouts(before.current, current);
    before.current = current;
    if (tellRollouts && document.hidden && typeof Notification !== 'undefined') {
      const time = (atMs: number) => format.dateTime(atMs, { timeStyle: 'short', hourCycle: 'h23' });
      scheduleNotify(
        ended.map((rollout) => ({ ...rollout, tries: 0 })),
        { texts, time, many: (numbers) => t('browserMany', numbers) },
      );
    }
  }, [services, tellRollouts, t, texts, format]);
}

interface PendingRollout extends EndedRollout {
  /** Number of history queries so far. */
  readonly tries: number;
}

let pending: readonly PendingRollout[] = [];

/** Queries after the history's write lag, and batches all updates that end by then, such as those of one stack. */
function scheduleNotify(ended: readonly PendingRollout[], formatters: Formatters): void {
  if (ended.length === 0) {
    return;
  }
  if (pending.length === 0) {
    setTimeout(() => {
      const due = pending;
      pending = [];
      // If the query fails, the events still appear in the activity drawer.
      void notify(due, formatters).catch(() => undefined);
    }, HISTORY_LAG_MS);
  }
  pending = [...pending, ...ended];
}

async function notify(due: readonly PendingRollout[], formatters: Formatters): Promise<void> {
  if (Notification.permission !== 'granted') {
    return;
  }
  const { items } = await call('listEvents', {
    query: {
      action: 'rollout.',
      mine: true,
      sinceMs: Math.min(...due.map(({ startedAtMs }) => startedAtMs)),
      limit: EVENTS_LIMIT,
    },
  });
  const missing: PendingRollout[] = [];
  const found: EventRow[] = [];
  for (const rollout of due) {
    const event = findEndEvent(rollout, items);
    if (event !== undefined) {
      found.push(event);
    } else if (rollout.tries + 1 < TRIES_MAX) {
      missing.push({ ...rollout, tries: rollout.tries + 1 });
    }
  }
  scheduleNotify(missing, formatters);
  if (found.length > NOTIFICATIONS_MAX) {
    const bad = found.filter(({ severity }) => severity !== 'info').length;
    show(formatters.many({ count: found.length, bad }), { tag: 'rollouts', path: routes.services() });
    return;
  }
  if (found.length === 0) {
    return;
  }
  // Loaded on demand, because this hook is on every page.
  const { translateEvent } = await import('../../live/translate-event.ts');
  for (const event of found) {
    const { message, target } = translateEvent(event, () => undefined, formatters);
    const { id = '', name } = target;
    show(message, { tag: id, path: name === undefined ? routes.services() : routes.service({ name }) });
  }
}

function show(message: string, { tag, path }: { readonly tag: string; readonly path: string }): void {
  const notification = new Notification(message, { tag });
  notification.onclick = () => {
    window.focus();
    notification.close();
    window.location.assign(path);
  };
}
