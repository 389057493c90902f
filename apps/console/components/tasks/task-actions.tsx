'use client';

import { ScrollText, SquareTerminal } from 'lucide-react';
import { memo } from 'react';
import { useTranslations } from 'use-intl';

import { useRow } from '../../live/live.tsx';
import { shellName, type TaskRow } from '../../live/rows.ts';
import { taskHref } from '../../navigation/routes.ts';
import { useNavigate } from '../../ui/browser/navigate.tsx';
import { IconButton } from '../../ui/controls/button.tsx';
import { sendDockRequest } from '../dock/dock-requests.ts';
import { shellBlocker } from './task-rows.ts';

export const TaskActions = memo(function TaskActions({ task, name }: { task: TaskRow; name: string }) {
  const t = useTranslations('tasks');
  const navigate = useNavigate();
  const node = useRow('nodes', task.nodeId);
  const blocker = shellBlocker(task, node);
  return (
    <span className="inline-flex items-center">
      <IconButton label={t('logsOf', { name })} onClick={() => navigate(taskHref(task, 'logs'))}>
        <ScrollText size={14} strokeWidth={1.75} />
      </IconButton>
      <IconButton
        label={t('shellOf', { name })}
        blocked={blocker === undefined ? undefined : t(blocker)}
        onClick={() => {
          sendDockRequest({ kind: 'shell', taskId: task.id, name: shellName(task, node) });
        }}
      >
        <SquareTerminal size={14} strokeWidth={1.75} />
      </IconButton>
    </span>
  );
});
