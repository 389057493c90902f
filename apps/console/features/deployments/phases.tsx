'use client';

import { useTranslations } from 'use-intl';

import type { DeploymentView } from '@skep/contract';
import type { DeploymentPhase } from '@skep/model';
import type { ViewState } from '@skep/reasons';

import { call } from '../../api/call.ts';
import { usePolling } from '../../api/use-polling.ts';
import { Ansi } from '../../components/logs/ansi.tsx';
import { useNow } from '../../live/clock.ts';
import { useLastKnown } from '../../ui/browser/use-last-known.ts';
import { useDuration } from '../../ui/format/quantity.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { StateBadge } from '../../ui/status/state-badge.tsx';
import { BuildLog } from '../builds/build-log.tsx';
import { useForbidden } from '../session/blocked.ts';

const LOG_LINES = 500;
const RUNNING_POLL_MS = 2_000;
/** The log of an ended task changes only if its node was unreachable. */
const ENDED_POLL_MS = 30_000;

const STYLES: Readonly<Record<DeploymentPhase['state'], Omit<ViewState, 'label'>>> = {
  running: { family: 'go', glyph: 'updating' },
  complete: { family: 'ok', glyph: 'complete' },
  failed: { family: 'bad', glyph: 'failed' },
  cancelled: { family: 'off', glyph: 'stopped' },
};

/** Shows a duration. Without an end, it counts up. */
export function Elapsed({ startedAtMs, endedAtMs }: Pick<DeploymentPhase, 'startedAtMs' | 'endedAtMs'>) {
  const duration = useDuration();
  const nowMs = useNow(1_000);
  return <span className="figures">{duration(Math.max(0, (endedAtMs ?? nowMs) - startedAtMs))}</span>;
}

interface PhaseProps {
  readonly phase: DeploymentPhase;
  readonly deployment: DeploymentView;
}

/** Shows one phase of a deployment: its result, its duration, and the logs of its builds and tasks. */
export function Phase({ phase, deployment: { log, createdAtMs } }: PhaseProps) {
  const t = useTranslations('deployments');
  const duration = useDuration();
  const forbidden = useForbidden('image.build');
  const { name, state, buildIds = [], taskIds = [] } = phase;
  const lines = log.filter((line) => line.phase === name);
  return (
    <div role="group" aria-label={t(`phases.${name}`)} className="space-y-2">
      <p className="flex flex-wrap items-center gap-x-3">
        <span className="font-semibold">{t(`phases.${name}`)}</span>
        <StateBadge state={{ ...STYLES[state], label: `phase.${state}` }} />
        <span className="text-muted">
          <Elapsed {...phase} />
        </span>
      </p>
      {lines.length === 0 ? null : (
        <ol className="space-y-0.5 text-xs">
          {lines.map(({ atMs, message }) => (
            <li key={`${String(atMs)} ${message}`} className="flex gap-3">
              <span className="w-20 shrink-0 text-muted figures">
                +{duration(Math.max(0, atMs - createdAtMs))}
              </span>
              <span lang="en" className="min-w-0 wrap-anywhere">
                {message}
              </span>
            </li>
          ))}
        </ol>
      )}
      {forbidden !== undefined && buildIds.length > 0 ? (
        <p className="text-muted">{forbidden}</p>
      ) : (
        buildIds.map((id) => <BuildLog key={id} id={id} />)
      )}
      {taskIds.map((id) => (
        <TaskLog key={id} id={id} isRunning={state === 'running'} />
      ))}
    </div>
  );
}

function TaskLog({ id, isRunning }: { readonly id: string; readonly isRunning: boolean }) {
  const t = useTranslations('deployments');
  const k = useTranslations('task');
  const query = usePolling(
    `${id} ${String(isRunning)}`,
    (signal) => call('getLogs', { query: { task: [id], previous: true, tail: LOG_LINES }, signal }),
    isRunning ? RUNNING_POLL_MS : ENDED_POLL_MS,
  );
  const log = useLastKnown(query.data, id);
  if (log === undefined) {
    return <InlineProblem error={query.error} messages={{ not_found: k('logsRemoved') }} />;
  }
  const { service = id, problem } = log.tasks[0] ?? {};
  const title = t(log.lines.length < LOG_LINES ? 'taskLog' : 'taskLogTail', { service, count: LOG_LINES });
  return (
    <div className="space-y-1">
      <p className="text-xs text-muted">{title}</p>
      {/* The reversed direction keeps the end of the log in view. It scrolls, so it must be focusable. */}
      <div
        tabIndex={0}
        role="group"
        aria-label={title}
        className="flex max-h-60 flex-col-reverse overflow-y-auto rounded-sm border border-line bg-bg px-3 py-2"
      >
        {problem === undefined && log.lines.length > 0 ? null : (
          <p className="text-xs text-muted">
            {problem === undefined ? k('noOutput') : k('logsFailedReason', { why: problem })}
          </p>
        )}
        <pre className="font-mono text-code wrap-anywhere whitespace-pre-wrap">
          <Ansi text={log.lines.map(({ text }) => text).join('\n')} />
        </pre>
      </div>
    </div>
  );
}
