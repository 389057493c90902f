'use client';

import { useTranslations } from 'use-intl';

import { ALL_PROJECTS } from '@skep/model/project-names';

import { useProjectSelection } from '../../api/project.ts';
import { useIsFiltered } from '../../live/live.tsx';

/** Returns a warning if nodes can run tasks that the live store does not have, otherwise undefined. */
export function usePartialTasks(): string | undefined {
  const t = useTranslations('projects');
  const { scope } = useProjectSelection();
  if (!useIsFiltered()) {
    return undefined;
  }
  return scope === ALL_PROJECTS ? t('tasksOfYours') : t('tasksOfProject', { name: scope });
}

/** Shows the warning of {@link usePartialTasks}. */
export function PartialTasks({ className = '' }: { readonly className?: string }) {
  const text = usePartialTasks();
  return text === undefined ? null : <p className={`text-xs text-muted ${className}`}>{text}</p>;
}
