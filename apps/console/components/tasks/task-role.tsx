'use client';

import { useTranslations } from 'use-intl';

import { taskRoleOf } from '@skep/model/staged-update';
import { isEnded } from '@skep/reasons';

import { useRow } from '../../live/live.tsx';
import type { TaskRow } from '../../live/rows.ts';

/** Marks a task that runs next to the live ones during a canary or blue-green update. */
export function TaskRole({ task }: { readonly task: TaskRow }) {
  const t = useTranslations('tasks');
  const service = useRow('services', task.serviceId);
  const role = service && taskRoleOf(service, task);
  return role === undefined || (role === 'spare' && isEnded(task)) ? null : (
    <span
      title={t(`roleHints.${role}`)}
      className="shrink-0 rounded-sm border border-line px-1.5 text-xs whitespace-nowrap text-muted"
    >
      {t(`roles.${role}`)}
    </span>
  );
}
