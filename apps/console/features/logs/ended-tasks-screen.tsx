'use client';

import { useSearchParams } from 'next/navigation';
import { useTranslations } from 'use-intl';

import type { LogsSelect } from '@skep/contract';
import { DEFAULT_LOG_RETENTION } from '@skep/model/defaults';

import { call } from '../../api/call.ts';
import { usePolling } from '../../api/use-polling.ts';
import { MissingBanner } from '../../components/cluster/missing-nodes.tsx';
import { useRows } from '../../live/live.tsx';
import { routes } from '../../navigation/routes.ts';
import { LazyBoundary, lazyNamed } from '../../ui/browser/lazy.tsx';
import { LinkButton } from '../../ui/controls/button.tsx';
import { useBytesText, useDuration } from '../../ui/format/quantity.tsx';
import { Page, PageFill } from '../../ui/layout/page.tsx';
import { Empty, Loading, QueryFrame } from '../../ui/layout/states.tsx';
import { EndedTasksTable } from './ended-tasks-table.tsx';

const LogViewer = lazyNamed(async () => (await import('../../components/logs/log-viewer.tsx')).LogViewer);

const POLL_INTERVAL_MS = 15_000;
const ROWS_MAX = 500;

type Scope = { readonly service?: string; readonly stack?: string };

/** Page that lists the ended tasks that have logs, and shows those logs. It also works for removed services. */
export function EndedTasksScreen() {
  const t = useTranslations('logs.ended');
  const l = useTranslations('logs');
  const search = useSearchParams();
  const [service, stack, task] = [search.get('service'), search.get('stack'), search.get('task')];
  const scope: Scope = service ? { service } : stack ? { stack } : {};
  const name = scope.service ?? scope.stack;
  const title = name === undefined ? t('title') : t('titleOf', { name });
  const crumbs = [{ label: l('pageTitle'), href: routes.logs() }];
  const shown = task ?? (search.get('view') === 'logs' ? name : undefined);
  if (shown !== undefined) {
    const select: LogsSelect = task ? { tasks: [task] } : { [service ? 'services' : 'stacks']: [shown] };
    return (
      <Page title={shown} crumbs={[...crumbs, { label: title, href: routes.endedTasks(scope) }]}>
        <PageFill>
          <LazyBoundary fallback={<Loading />}>
            <LogViewer select={select} name={shown} emptyHint={t('noOutput')} />
          </LazyBoundary>
        </PageFill>
      </Page>
    );
  }
  return (
    <Page
      title={title}
      crumbs={name === undefined ? crumbs : [...crumbs, { label: t('title'), href: routes.endedTasks() }]}
      actions={
        name === undefined ? null : (
          <LinkButton href={routes.endedTasks({ ...scope, view: 'logs' })}>{t('merged')}</LinkButton>
        )
      }
    >
      <EndedTasks key={JSON.stringify(scope)} scope={scope} />
    </Page>
  );
}

function EndedTasks({ scope }: { readonly scope: Scope }) {
  const t = useTranslations('logs.ended');
  const duration = useDuration();
  const bytes = useBytesText();
  const { periodMs, maxBytes } = useRows('cluster')[0]?.logRetention ?? DEFAULT_LOG_RETENTION;
  const filter = Object.fromEntries(Object.entries(scope).map(([key, value]) => [key, [value]]));
  const query = usePolling(
    'ended',
    (signal) => call('listEndedTasks', { query: { ...filter, limit: ROWS_MAX }, signal }),
    POLL_INTERVAL_MS,
  );
  const { items = [], total = 0, missing = [] } = query.data ?? {};
  const retention =
    periodMs === 0
      ? t('retentionOff')
      : t('retention', { period: duration(periodMs), size: bytes(maxBytes) });
  return (
    <>
      {missing.length === 0 ? null : (
        <div className="px-4 pb-3 sm:px-6">
          <MissingBanner missing={missing} />
        </div>
      )}
      <QueryFrame
        query={query}
        errorTitle={t('failed')}
        isEmpty={items.length === 0}
        empty={missing.length === 0 ? <Empty title={t('empty')}>{retention}</Empty> : null}
      >
        <p className="px-4 pb-3 text-muted sm:px-6">
          {retention} {total > items.length ? t('newest', { shown: items.length, total }) : null}
        </p>
        <EndedTasksTable tasks={items} scope={scope} />
      </QueryFrame>
    </>
  );
}
