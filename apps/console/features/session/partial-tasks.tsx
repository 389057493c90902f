'use client';

import { useTranslations } from 'use-intl';

import { ALL_PROJECTS } from '@skep/model/project-names';

import { useProjectSelection } from '../../api/project.ts';
import { useMe } from './session.tsx';

/** Returns a warning if nodes can run tasks that the live store does not have, otherwise undefined. */
export function usePartialTasks(): string | undefined {
  const t = useTranslations('projects');
  const me = useMe();
  const { scope, hasProjects } = useProjectSelection();
  if (hasProjects && scope !== ALL_PROJECTS) {
    return t('tasksOfProject', { name: scope });
  }
  return me?.role !== 'admin' && (hasProjects || me?.isProjectMember === true)
    ? t('tasksOfYours')
    : undefined;
}

/** Shows the warning of {@link usePartialTasks}. */
export function PartialTasks({ className = '' }: { readonly className?: string }) {
  const text = usePartialTasks();
  return text === undefined ? null : <p className={`text-xs text-muted ${className}`}>{text}</p>;
}
