'use client';

import { useTranslations } from 'use-intl';

import { isEnded } from '@skep/reasons';

import { call } from '../../api/call.ts';
import { usePolling } from '../../api/use-polling.ts';
import type { TaskRow } from '../../live/rows.ts';
import { RelTime, useDuration } from '../../ui/format/quantity.tsx';
import { Panel } from '../../ui/layout/panel.tsx';
import { toProblem, useProblemText } from '../../ui/status/problem.tsx';
import { StateGlyph } from '../../ui/status/state-glyph.tsx';

const POLL_INTERVAL_MS = 10_000;
/** An ended task gets no new probes. */
const ENDED_POLL_INTERVAL_MS = 600_000;

function hasHealthCheck({ status: { container, reason } }: TaskRow): boolean {
  const hasCheck = (container?.health ?? 'none') !== 'none' || reason?.code === 'run.health';
  return hasCheck && container?.containerId !== undefined;
}

/** Panel that lists a task's latest health checks with their output, newest first. Its node stores them. */
export function TaskProbes({ task }: { readonly task: TaskRow }) {
  const t = useTranslations('task');
  const duration = useDuration();
  const text = useProblemText();
  const key = hasHealthCheck(task) ? task.id : undefined;
  const { data, error } = usePolling(
    key,
    (signal) => call('getTaskProbes', { params: { task: task.id }, signal }),
    () => (isEnded(task) ? ENDED_POLL_INTERVAL_MS : POLL_INTERVAL_MS),
  );
  if (key === undefined || (data === undefined && error === undefined)) {
    return null;
  }
  const probes = data?.probes.toReversed() ?? [];
  return (
    <Panel title={t('probes')} isFlush>
      {error === undefined ? null : (
        <p className="px-4 py-2 break-words text-muted">{t('noProbes', { why: text(toProblem(error)) })}</p>
      )}
      {data === undefined || probes.length > 0 ? null : (
        <p className="px-4 py-2 text-muted">{t('noProbeYet')}</p>
      )}
      <ul className="divide-y divide-line/60">
        {probes.map(({ startedAtMs, finishedAtMs, exitCode, output }) => (
          <li key={startedAtMs} className="px-4 py-2">
            <p className="flex items-baseline gap-2">
              <StateGlyph
                glyph={exitCode === 0 ? 'complete' : 'failed'}
                family={exitCode === 0 ? 'ok' : 'bad'}
                className="self-center"
              />
              <span className="min-w-0 flex-1">
                {exitCode === 0 ? t('probePassed') : t('probeFailed', { code: String(exitCode) })}{' '}
                <span className="text-muted">
                  {t('probeTook', { time: duration(finishedAtMs - startedAtMs) })}
                </span>
              </span>
              <span className="text-xs text-muted">
                <RelTime atMs={finishedAtMs} />
              </span>
            </p>
            {output.trim() === '' ? null : (
              <pre className="mt-1 max-h-40 overflow-auto break-words whitespace-pre-wrap text-muted">
                {output.trim()}
              </pre>
            )}
          </li>
        ))}
      </ul>
    </Panel>
  );
}
