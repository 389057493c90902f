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
export function useSay(): (finding: Finding) => Why {
  const reader = useReader();
  return (finding) => explainFinding(finding, reader);
}

/** Returns a function that explains a task's state. */
export function useTaskWhy(): (task: TaskRow) => Why {
  const tell = useSay();
  const nodeOf = useNodeOf();
  return (task) => tell(taskFinding(task, nodeOf));
}

/** Returns a function that explains a task's state in one sentence, for lists. */
export function useWhy(): (task: TaskRow) => string {
  const tell = useSay();
  const nodeOf = useNodeOf();
  const nowMs = useLoopsNow();
  return (task) => tell(taskCause(task, nodeOf, nowMs)).headline;
}

/** Returns a function that explains a slot's crash loop: count, start time and exit code. */
export function useLoopWhy(): (loop: Omit<CrashLoop, 'places'>, service: string) => Why {
  const tell = useSay();
  return (loop, service) => tell(loopFinding(loop, service));
}

/** Returns a function that explains why a service is unhealthy: its crash loop and the last failure. */
export function useCauseWhy(): (service: Pick<ServiceSummary, 'culprit' | 'loop'>) => Why | undefined {
  const tell = useSay();
  const nodeOf = useNodeOf();
  return (service) => {
    const cause = causeFinding(service, nodeOf);
    return cause === undefined ? undefined : tell(cause);
  };
}

/** Like {@link useServiceExplanation}, but in one sentence, for lists. */
export function useCause(): (service: Pick<ServiceSummary, 'culprit' | 'loop'>) => string | undefined {
  const why = useCauseWhy();
  return (service) => why(service)?.headline;
}

/** Returns a function that describes a well-known exit code. */
export function useExitMeaning(): (code: number) => string | undefined {
  const texts = useReasonTexts();
  return (code) => exitMeaning(code, texts);
}
