'use client';

import { useMemo } from 'react';
import { useTranslations } from 'use-intl';

import { occupiesNode } from '@skep/reasons';

import { useAllTaskUsage } from '../../api/use-usage.ts';
import { TasksTable } from '../../components/tasks/tasks-table.tsx';
import { useThrottledTasks } from '../../live/live.tsx';

export function MapTable() {
  const t = useTranslations('map');
  const all = useThrottledTasks();
  const tasks = useMemo(() => all.filter((task) => occupiesNode(task)), [all]);
  return <TasksTable tasks={tasks} label={t('title')} usage={useAllTaskUsage(true)} />;
}
