'use client';

import { useCallback } from 'react';

import { isTaskEnterable } from '@skep/model/task-readiness';
import type { ServiceSummary, Slot } from '@skep/reasons';

import { sendDockRequest } from '../../components/dock/dock-requests.ts';
import { useNodeOf } from '../../live/live.tsx';
import { shellName } from '../../live/rows.ts';

export function runningTask({ slots }: ServiceSummary): Slot['serving'] {
  return [...slots.map(({ serving }) => serving), ...slots.map(({ current }) => current)].find(
    (task) => task !== undefined && isTaskEnterable(task),
  );
}

/** Returns a function that opens a shell in a running task of a service, if there is one. */
export function useServiceShell(): (summary: ServiceSummary) => void {
  const nodeOf = useNodeOf();
  return useCallback(
    (summary) => {
      const task = runningTask(summary);
      if (task !== undefined) {
        sendDockRequest({ kind: 'shell', taskId: task.id, name: shellName(task, nodeOf(task.nodeId ?? '')) });
      }
    },
    [nodeOf],
  );
}
