'use client';

import { useMemo } from 'react';
import { useFormatter } from 'use-intl';

import {
  exitMeaning,
  explainReason,
  loopReason,
  taskCause,
  taskReason,
  type CrashLoop,
  type Reason,
  type Reader,
  type Why,
} from '@skep/reasons';

import { useReasonTexts } from '../../i18n/provider.tsx';
import { useNow } from '../../live/clock.ts';
import { useNodeOf } from '../../live/live.tsx';
import type { TaskRow } from '../../live/rows.ts';
import { useCrashLoopClock } from '../../live/task-state.ts';
import { usePreferences } from '../../ui/browser/preferences.ts';
import { dayParts } from '../../ui/format/wall-time.ts';

/** Returns the user's language and time format for explanations. Times on another day include the date. */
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

/** Returns a function that translates a finding into an explanation with remedies. */
export function useExplainFinding(): (finding: Reason) => Why {
  const reader = useReader();
  return (finding) => explainReason(finding, reader);
}

export function useTaskExplanation(): (task: TaskRow) => Why {
  const explain = useExplainFinding();
  const nodeOf = useNodeOf();
  return (task) => explain(taskReason(task, nodeOf));
}

/** Returns a function that explains a task's state in one sentence, for lists. */
export function useTaskHeadline(): (task: TaskRow) => string {
  const explain = useExplainFinding();
  const nodeOf = useNodeOf();
  const nowMs = useCrashLoopClock();
  return (task) => explain(taskCause(task, nodeOf, nowMs)).headline;
}

/** Returns a function that explains a slot's crash loop: count, start time and exit code. */
export function useCrashLoopExplanation(): (loop: Omit<CrashLoop, 'places'>, service: string) => Why {
  const explain = useExplainFinding();
  return (loop, service) => explain(loopReason(loop, service));
}

/** Returns a function that describes a well-known exit code. */
export function useExitMeaning(): (code: number) => string | undefined {
  const texts = useReasonTexts();
  return (code) => exitMeaning(code, texts);
}
