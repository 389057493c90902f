'use client';

import { useTranslations } from 'use-intl';

import { useTaskUsage } from '../../api/use-usage.ts';
import { TasksTable } from '../../components/tasks/tasks-table.tsx';
import { useTasksOf } from '../../live/live.tsx';
import type { NodeRow } from '../../live/rows.ts';

export function NodeTasks({ node }: { readonly node: NodeRow }) {
  const t = useTranslations('nodes');
  return (
    <TasksTable
      tasks={useTasksOf('node', node.id)}
      usage={useTaskUsage('node', node.id)}
      label={t('tabs.tasks')}
    />
  );
}
