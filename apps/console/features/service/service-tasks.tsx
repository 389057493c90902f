'use client';

import { useTranslations } from 'use-intl';

import { useTaskUsage } from '../../api/use-usage.ts';
import { TasksTable } from '../../components/tasks/tasks-table.tsx';
import { useTasksOf } from '../../live/live.tsx';
import type { ServiceRow } from '../../live/rows.ts';

export function ServiceTasks({ service }: { readonly service: ServiceRow }) {
  const t = useTranslations('service');
  return (
    <TasksTable
      tasks={useTasksOf('service', service.id)}
      usage={useTaskUsage('service', service.id)}
      label={t('tabs.tasks')}
    />
  );
}
