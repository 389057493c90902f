'use client';

import { useTranslations } from 'use-intl';

import type { ResponseOf } from '@skep/contract';
import type { ServiceSummary } from '@skep/reasons';

import { call } from '../../../api/call.ts';
import { usePolling } from '../../../api/use-polling.ts';
import { Ansi } from '../../../components/logs/ansi.tsx';
import { useNodeOf } from '../../../live/live.tsx';
import type { ServiceRow } from '../../../live/rows.ts';
import { millisecondsOf } from '../../../logs/time.ts';
import { routes } from '../../../navigation/routes.ts';
import { LinkButton } from '../../../ui/controls/button.tsx';
import { Clock } from '../../../ui/format/quantity.tsx';
import { Panel } from '../../../ui/layout/panel.tsx';
import { Pending } from '../../../ui/layout/states.tsx';
import { InlineProblem } from '../../../ui/status/problem.tsx';
import { useForbidden } from '../../session/blocked.ts';
import { shortTaskName } from '../task-name.ts';

const LINES = 12;
const INTERVAL_MS = 5_000;
/** Each poll reads every selected task on its node, so a larger service is sampled. */
const SLOTS_MAX = 20;

interface RecentLogsProps {
  readonly service: ServiceRow;
  readonly summary: ServiceSummary;
}

/** Shows the last log lines of a service's tasks, merged by time. */
export function RecentLogs({ service: { id, spec }, summary: { slots } }: RecentLogsProps) {
  const t = useTranslations('service.recentLogs');
  const forbidden = useForbidden('task.logs');
  // The manager skips a service's tasks that have no logs, but reports an error for one that is requested by ID.
  const started = slots.flatMap(
    ({ current, history }) =>
      [current, ...history].find((task) => task?.status.container?.containerId !== undefined)?.id ?? [],
  );
  const sample = started.length > SLOTS_MAX ? started.slice(0, SLOTS_MAX) : undefined;
  const select = sample === undefined ? { service: [id] } : { task: sample };
  const query = usePolling(
    forbidden === undefined ? id : undefined,
    (signal) => call('getLogs', { query: { ...select, tail: LINES }, signal }),
    INTERVAL_MS,
  );
  if (forbidden !== undefined) {
    return (
      <Panel title={t('title')}>
        <p className="text-muted">{forbidden}</p>
      </Panel>
    );
  }
  return (
    <Panel
      title={t('title')}
      isFlush
      actions={
        <>
          {sample === undefined ? null : (
            <span className="text-xs text-muted">
              {t('sample', { shown: sample.length, total: slots.length })}
            </span>
          )}
          <LinkButton tone="ghost" href={routes.service({ name: spec.name, tab: 'logs' })}>
            {t('open')}
          </LinkButton>
        </>
      }
    >
      {query.data === undefined ? (
        <Pending query={query} errorTitle={t('failed')} rows={7} />
      ) : (
        <>
          <InlineProblem error={query.error} padding="px-4 pt-2" />
          <Lines page={query.data} />
        </>
      )}
    </Panel>
  );
}

function Lines({ page: { tasks, lines, notices = [] } }: { readonly page: ResponseOf<'getLogs'> }) {
  const t = useTranslations('service.recentLogs');
  const nodeOf = useNodeOf();
  const isPartial = notices.length > 0 || tasks.some(({ problem }) => problem !== undefined);
  const names = new Map(
    tasks.map((task) => [
      task.id,
      shortTaskName({ ...task, serviceName: task.service }, nodeOf(task.nodeId)),
    ]),
  );
  return (
    <>
      {isPartial ? <p className="px-4 pt-2 text-xs text-warn last:pb-2">{t('partial')}</p> : null}
      {lines.length === 0 && !isPartial ? <p className="px-4 py-3 text-muted">{t('empty')}</p> : null}
      {lines.length === 0 ? null : (
        <div
          role="region"
          aria-label={t('title')}
          tabIndex={0}
          className="grid grid-cols-[auto_auto_1fr] gap-x-3 overflow-x-auto px-4 py-2 font-mono text-xs leading-5 whitespace-pre focus-visible:outline-offset-[-2px]"
        >
          {lines.slice(-LINES).map(({ tsNs, taskId, text }, index) => (
            <p key={`${tsNs} ${String(index)}`} className="contents">
              <span className="text-muted">
                <Clock atMs={millisecondsOf(tsNs)} />
              </span>
              <span className="text-muted">{names.get(taskId)}</span>
              <span>
                <Ansi text={text} />
              </span>
            </p>
          ))}
        </div>
      )}
    </>
  );
}
