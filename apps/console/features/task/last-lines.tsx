'use client';

import { useEffect } from 'react';
import { useTranslations } from 'use-intl';

import type { ResponseOf } from '@skep/contract';

import { call } from '../../api/call.ts';
import { useQuery } from '../../api/use-request.ts';
import { useRow } from '../../live/live.tsx';
import type { TaskRow } from '../../live/rows.ts';

const LINES = 12;
/** Retry interval, for a busy host or a cluster without a leader. */
const RETRY_INTERVAL_MS = 3_000;

interface LogTail {
  readonly lines: ResponseOf<'getLogs'>['lines'];
  /** Why lines are missing. Empty if the cause is unknown. */
  readonly problem: string | undefined;
  /** Whether the task was removed with its logs. */
  readonly isGone?: boolean;
}

const GONE: LogTail = { lines: [], problem: undefined, isGone: true };

async function fetchLogTail(taskId: string, signal: AbortSignal): Promise<LogTail> {
  try {
    const { tasks, lines } = await call('getLogs', {
      query: { task: [taskId], previous: true, tail: LINES },
      signal,
    });
    return { lines, problem: tasks.find(({ id }) => id === taskId)?.problem };
  } catch {
    return { lines: [], problem: '' };
  }
}

/** Shows the last log lines of an ended task, which usually contain the cause. */
export function LastLines({ task }: { readonly task: TaskRow }) {
  // A task that never started has no logs. The key ensures that another task's lines are never shown.
  return task.status.container?.containerId === undefined ? null : (
    <ReadLines key={`${task.id}/${task.status.state}`} taskId={task.id} />
  );
}

/** Fetches the lines, and retries until they are complete. */
function ReadLines({ taskId }: { readonly taskId: string }) {
  const t = useTranslations('task');
  const exists = useRow('tasks', taskId) !== undefined;
  const { data: tail, reload } = useQuery(taskId, (signal) =>
    exists ? fetchLogTail(taskId, signal) : Promise.resolve(GONE),
  );
  const isPartial = tail?.problem !== undefined;
  useEffect(() => {
    if (!isPartial) {
      return undefined;
    }
    const timer = setInterval(reload, RETRY_INTERVAL_MS);
    return () => {
      clearInterval(timer);
    };
  }, [isPartial, reload]);
  if (tail === undefined) {
    return null;
  }
  const { lines, problem, isGone } = tail;
  const problemMessage = problem === '' ? t('logsFailed') : t('logsFailedReason', { why: problem ?? '' });
  if (lines.length === 0) {
    const none = isGone === true ? t('logsRemoved') : t('noOutput');
    return <p className="mt-2 text-xs text-muted">{problem === undefined ? none : problemMessage}</p>;
  }
  return (
    <figure className="mt-2">
      <figcaption className="text-xs text-muted">{t('lastLines')}</figcaption>
      <pre className="mono mt-1 max-h-60 overflow-auto rounded-sm border border-line bg-bg px-2 py-1.5 break-words whitespace-pre-wrap">
        {lines.map(({ text }) => text).join('\n')}
      </pre>
      {problem === undefined ? null : <p className="mt-1 text-xs text-muted">{problemMessage}</p>}
    </figure>
  );
}
