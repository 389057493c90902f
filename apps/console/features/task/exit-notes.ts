'use client';

import { useTranslations } from 'use-intl';

import { useExitMeaning } from '../../components/cluster/why.tsx';
import type { TaskRow } from '../../live/rows.ts';

/** What is to be known beside an exit code: what it means, and that memory ran out where the reason does not say so. */
export function useExitNotes(): (task: TaskRow) => readonly string[] {
  const t = useTranslations('task');
  const meaning = useExitMeaning();
  return ({ status: { container, reason } }) => {
    const meant = container?.exitCode === undefined ? undefined : meaning(container.exitCode);
    const isMemoryUnsaid = container?.oomKilled === true && reason?.code !== 'run.oom';
    return [meant, isMemoryUnsaid ? t('outOfMemory') : undefined].filter((note) => note !== undefined);
  };
}
