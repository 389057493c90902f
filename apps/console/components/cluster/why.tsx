'use client';

import { useMemo } from 'react';
import { useFormatter } from 'use-intl';

import {
  causeFinding,
  exitMeaning,
  explainFinding,
  loopFinding,
  taskCause,
  taskFinding,
  type CrashLoop,
  type Finding,
  type Reader,
  type ServiceSummary,
  type Why,
} from '@skep/reasons';

import { useReasonTexts } from '../../i18n/provider.tsx';
import { useNow } from '../../live/clock.ts';
import { useNodeOf } from '../../live/live.tsx';
import type { TaskRow } from '../../live/rows.ts';
import { useLoopsNow } from '../../live/task-state.ts';
import { usePreferences } from '../../ui/browser/preferences.ts';
import { dayParts } from '../../ui/format/wall-time.ts';

/** Who reads: their language, and times the way they chose; the day is named once it is another one. */
export function useReader(): Reader {
  const texts = useReasonTexts();
  const format = useFormatter();
  const isUtc = usePreferences().time === 'utc';
  const nowMs = useNow(60_000);
  return useMemo(
    () => ({
      texts,
      time: (atMs) =>
        format.dateTime(atMs, {
          timeStyle: 'short',
          hourCycle: 'h23',
          ...('day' in dayParts(atMs, nowMs, isUtc) ? { dateStyle: 'medium' } : {}),
        }),
    }),
    [texts, format, isUtc, nowMs],
  );
}

/** Says what was found, and what to do about it, in the reader's language. */
export function useSay(): (finding: Finding) => Why {
  const reader = useReader();
  return (finding) => explainFinding(finding, reader);
}

/** Why a task is as it is. */
export function useTaskWhy(): (task: TaskRow) => Why {
  const tell = useSay();
  const nodeOf = useNodeOf();
  return (task) => tell(taskFinding(task, nodeOf));
}

/** The same in one sentence, for lists. */
export function useWhy(): (task: TaskRow) => string {
  const tell = useSay();
  const nodeOf = useNodeOf();
  const nowMs = useLoopsNow();
  return (task) => tell(taskCause(task, nodeOf, nowMs)).headline;
}

/** How often a place ended, since when, and with what code. */
export function useLoopWhy(): (loop: Omit<CrashLoop, 'places'>, service: string) => Why {
  const tell = useSay();
  return (loop, service) => tell(loopFinding(loop, service));
}

/** Why a service is not well: its crash loop, and what ended the last attempt. */
export function useCauseWhy(): (service: Pick<ServiceSummary, 'culprit' | 'loop'>) => Why | undefined {
  const tell = useSay();
  const nodeOf = useNodeOf();
  return (service) => {
    const cause = causeFinding(service, nodeOf);
    return cause === undefined ? undefined : tell(cause);
  };
}

/** The same in one sentence, for lists. */
export function useCause(): (service: Pick<ServiceSummary, 'culprit' | 'loop'>) => string | undefined {
  const why = useCauseWhy();
  return (service) => why(service)?.headline;
}

/** What an exit code means, where it means something. */
export function useExitMeaning(): (code: number) => string | undefined {
  const texts = useReasonTexts();
  return (code) => exitMeaning(code, texts);
}
