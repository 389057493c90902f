'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { JobRun } from '@skep/model';
import { principalName, type ViewState } from '@skep/reasons';

import { lazyDialog } from '../../../ui/browser/lazy.tsx';
import { Button } from '../../../ui/controls/button.tsx';
import { DateTime, useDuration } from '../../../ui/format/quantity.tsx';
import { StateBadge } from '../../../ui/status/state-badge.tsx';

const RunLogsDialog = lazyDialog(async () => (await import('./run-logs-dialog.tsx')).RunLogsDialog);

const STYLES: Readonly<Record<JobRun['state'], Pick<ViewState, 'family' | 'glyph'>>> = {
  running: { family: 'go', glyph: 'updating' },
  succeeded: { family: 'ok', glyph: 'complete' },
  failed: { family: 'bad', glyph: 'failed' },
  'timed-out': { family: 'bad', glyph: 'failed' },
  replaced: { family: 'off', glyph: 'stopped' },
  cancelled: { family: 'off', glyph: 'stopped' },
  skipped: { family: 'off', glyph: 'stopped' },
  missed: { family: 'warn', glyph: 'attention' },
};

const COLUMNS = ['run', 'state', 'time', 'duration', 'trigger', 'exitCodes', 'logs'] as const;

/** Keeps the Logs button visible if the table scrolls sideways. */
const PINNED = 'sticky right-0 bg-surface';

/** Table of the runs of a scheduled job. */
export function RunHistory({ name, runs }: { readonly name: string; readonly runs: readonly JobRun[] }) {
  const t = useTranslations('jobSchedule');
  const [opened, setOpened] = useState<number>();
  const shown = runs.find(({ number }) => number === opened);
  return (
    <div role="region" aria-label={t('history')} tabIndex={0} className="max-h-96 overflow-auto">
      <table className="w-full text-left whitespace-nowrap [&_td]:px-4 [&_td]:py-1.5 max-sm:[&_tr>:first-child]:hidden">
        <thead className="text-xs text-muted">
          <tr>
            {COLUMNS.map((column) => (
              <th
                key={column}
                scope="col"
                className={`px-4 py-1.5 font-medium ${column === 'logs' ? PINNED : ''}`}
              >
                {t(`columns.${column}`)}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {runs.map((run) => (
            <RunRow key={run.number} run={run} onLogs={() => setOpened(run.number)} />
          ))}
        </tbody>
      </table>
      {shown === undefined ? null : (
        <RunLogsDialog name={name} run={shown} onClose={() => setOpened(undefined)} />
      )}
    </div>
  );
}

function RunRow({ run, onLogs }: { readonly run: JobRun; readonly onLogs: () => void }) {
  const t = useTranslations('jobSchedule');
  const duration = useDuration();
  const {
    number,
    state,
    trigger,
    by,
    tickMs = 0,
    lastTickMs,
    startedAtMs,
    endedAtMs,
    error,
    tasks = [],
  } = run;
  return (
    <tr className="border-t border-line/60">
      <td className="figures">{number}</td>
      <td>
        <StateBadge state={{ ...STYLES[state], label: `run.${state}` }} />
        {state === 'failed' ? (
          <p lang="en" className="max-w-80 text-xs whitespace-normal text-muted">
            {error}
          </p>
        ) : null}
      </td>
      <td>
        <DateTime atMs={startedAtMs ?? tickMs} />
        {lastTickMs === undefined ? null : (
          <p className="text-xs text-muted">
            {t('until')} <DateTime atMs={lastTickMs} />
          </p>
        )}
      </td>
      <td>
        {startedAtMs === undefined || endedAtMs === undefined ? null : duration(endedAtMs - startedAtMs)}
      </td>
      <td>{by === undefined ? t(`triggers.${trigger}`) : t('startedBy', { name: principalName(by) })}</td>
      <td className="figures">
        {tasks
          .flatMap(({ exitCode }) => exitCode ?? [])
          .toReversed()
          .join(', ')}
      </td>
      <td className={PINNED}>
        {tasks.length === 0 ? null : (
          <Button aria-label={t('logsOf', { run: number })} onClick={onLogs}>
            {t('columns.logs')}
          </Button>
        )}
      </td>
    </tr>
  );
}
