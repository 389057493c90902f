'use client';

import { ScrollText, SquareTerminal } from 'lucide-react';
import { useRouter } from 'next/navigation';
import { useTranslations } from 'use-intl';

import { useRow } from '../../live/live.tsx';
import { shellName, type TaskRow } from '../../live/rows.ts';
import { routes } from '../../navigation/routes.ts';
import { IconButton } from '../../ui/controls/button.tsx';
import { sendDockRequest } from '../dock/dock-requests.ts';

export function TaskActions({ task, name }: { readonly task: TaskRow; readonly name: string }) {
  const t = useTranslations('tasks');
  const router = useRouter();
  const node = useRow('nodes', task.nodeId);
  return (
    <span className="inline-flex items-center">
      <IconButton
        label={t('logsOf', { name })}
        onClick={() => {
          router.push(routes.task({ id: task.id, tab: 'logs' }));
        }}
      >
        <ScrollText size={14} strokeWidth={1.75} />
      </IconButton>
      <IconButton
        label={t('shellOf', { name })}
        blocked={task.status.state === 'running' ? undefined : t('shellNeedsRunning')}
        onClick={() => {
          sendDockRequest({ kind: 'shell', taskId: task.id, name: shellName(task, node) });
        }}
      >
        <SquareTerminal size={14} strokeWidth={1.75} />
      </IconButton>
    </span>
  );
}
