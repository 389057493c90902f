'use client';

import { useEffect, useRef } from 'react';
import { useFormatter, useTranslations } from 'use-intl';

import type { Reader } from '@skep/reasons';

import { call } from '../../api/call.ts';
import { HISTORY_LAG_MS } from '../../api/use-written.ts';
import { useReasonTexts } from '../../i18n/provider.tsx';
import { endedRollouts, endingOf, rolloutsOf, type EndedRollout } from '../../live/activity.ts';
import { useRows } from '../../live/live.tsx';
import type { EventRow } from '../../live/rows.ts';
import { routes } from '../../navigation/routes.ts';
import { usePreferences } from '../../ui/browser/preferences.ts';

/** Number of recent events searched for the outcomes of updates. */
const EVENTS_ASKED = 500;
/** Bounds the retries, because other users' updates never appear among this user's events. */
const TRIES_MAX = 2;

/** More simultaneous results are merged into one notification. */
const TOLD_MAX = 4;

interface Words extends Reader {
  readonly many: (numbers: { readonly count: number; readonly bad: number }) => string;
}

/** Shows a browser notification when one of the user's updates ends while the tab is hidden, if enabled. */
export function useRolloutNews(): void {
  const services = useRows('services');
  const { tellRollouts } = usePreferences();
  const t = useTranslations('notifications');
  const texts = useReasonTexts();
  const format = useFormatter();
  const before = useRef<ReturnType<typeof rolloutsOf>>(new Map());
  useEffect(() => {
    const now = rolloutsOf(services);
    const ended = endedRollouts(before.current, now);
    before.current = now;
    if (tellRollouts && document.hidden && typeof Notification !== 'undefined') {
      const time = (atMs: number) => format.dateTime(atMs, { timeStyle: 'short', hourCycle: 'h23' });
      tellSoon(
        ended.map((rollout) => ({ ...rollout, tries: 0 })),
        { texts, time, many: (numbers) => t('browserMany', numbers) },
      );
    }
  }, [services, tellRollouts, t, texts, format]);
}

interface Untold extends EndedRollout {
  /** Number of history queries so far. */
  readonly tries: number;
}

let untold: readonly Untold[] = [];

/** Queries after the history's write lag, and batches all updates that end by then, such as those of one stack. */
function tellSoon(ended: readonly Untold[], words: Words): void {
  if (ended.length === 0) {
    return;
  }
  if (untold.length === 0) {
    setTimeout(() => {
      const due = untold;
      untold = [];
      // If the query fails, the events still appear in the activity drawer.
      void tell(due, words).catch(() => undefined);
    }, HISTORY_LAG_MS);
  }
  untold = [...untold, ...ended];
}

async function tell(due: readonly Untold[], words: Words): Promise<void> {
  if (Notification.permission !== 'granted') {
    return;
  }
  const { items } = await call('listEvents', {
    query: {
      action: 'rollout.',
      mine: true,
      sinceMs: Math.min(...due.map(({ startedAtMs }) => startedAtMs)),
      limit: EVENTS_ASKED,
    },
  });
  const missing: Untold[] = [];
  const found: EventRow[] = [];
  for (const rollout of due) {
    const event = endingOf(rollout, items);
    if (event !== undefined) {
      found.push(event);
    } else if (rollout.tries + 1 < TRIES_MAX) {
      missing.push({ ...rollout, tries: rollout.tries + 1 });
    }
  }
  tellSoon(missing, words);
  if (found.length > TOLD_MAX) {
    const bad = found.filter(({ severity }) => severity !== 'info').length;
    show(words.many({ count: found.length, bad }), { tag: 'rollouts', path: routes.services() });
    return;
  }
  if (found.length === 0) {
    return;
  }
  // Loaded on demand, because this hook is on every page.
  const { tellOrSay } = await import('../../live/say-event.ts');
  for (const event of found) {
    const { message, target } = tellOrSay(event, () => undefined, words);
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
