'use client';

import { useTranslations } from 'use-intl';

import { useExitMeaning } from '../../components/cluster/use-explanations.ts';
import type { TaskRow } from '../../live/rows.ts';

/** Returns a function that explains a task's exit code, and reports an OOM kill if the reason does not. */
export function useExitNotes(): (task: TaskRow) => readonly string[] {
  const t = useTranslations('task');
  const meaning = useExitMeaning();
  return ({ status: { container, reason } }) => {
    const explanation = container?.exitCode === undefined ? undefined : meaning(container.exitCode);
    const isOomUnreported = container?.oomKilled === true && reason?.code !== 'run.oom';
    return [explanation, isOomUnreported ? t('outOfMemory') : undefined].filter((note) => note !== undefined);
  };
}
