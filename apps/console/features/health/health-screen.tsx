'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { CheckView, FindingView } from '@skep/contract';

import { SEVERITY_STATES } from '../../live/health.ts';
import { useHealth } from '../../live/use-health.ts';
import { Button } from '../../ui/controls/button.tsx';
import { Page } from '../../ui/layout/page.tsx';
import { Panel } from '../../ui/layout/panel.tsx';
import { Empty, Loading, NoMatch } from '../../ui/layout/states.tsx';
import { FilterBar } from '../../ui/lists/filter-bar.tsx';
import type { FilterFields } from '../../ui/lists/filter.ts';
import { useTextFilter } from '../../ui/lists/use-filtered.ts';
import { StateBadge } from '../../ui/status/state-badge.tsx';
import { FindingList } from './finding-list.tsx';
import { HealthHeadline, HealthNotice } from './health-summary.tsx';

const PAGE_SIZE = 50;

function fieldsOf({ subject: { name, kind, stack }, severity, check, code }: FindingView): FilterFields {
  return { name, kind, stack, severity, check, code };
}

function FindingsPanel({
  title,
  findings,
}: {
  readonly title: string;
  readonly findings: readonly FindingView[];
}) {
  const t = useTranslations('health');
  const [limit, setLimit] = useState(PAGE_SIZE);
  return findings.length === 0 ? null : (
    <Panel title={title} isFlush>
      <FindingList findings={findings.slice(0, limit)} isDetailed />
      {findings.length > limit ? (
        <div className="border-t border-line px-4 py-2">
          <Button onClick={() => setLimit(limit + PAGE_SIZE)}>
            {t('showMore', { count: findings.length - limit })}
          </Button>
        </div>
      ) : null}
    </Panel>
  );
}

function CheckLine({ check, isOutdated }: { readonly check: CheckView; readonly isOutdated: boolean }) {
  const t = useTranslations('health');
  // A newer manager can have more checks.
  const key = `names.${check.name}` as 'names.nodes';
  const status = isOutdated && check.status === 'ok' ? 'unknown' : check.status;
  return (
    <li className="flex items-center justify-between gap-3 px-4 py-1">
      {t.has(key) ? t(key) : check.name}
      {status === 'ok' && check.checked === 0 ? (
        <span className="text-muted">{t('unused')}</span>
      ) : (
        <StateBadge state={SEVERITY_STATES[status]} />
      )}
    </li>
  );
}

/** Page that lists all checks of the cluster and their findings. */
export function HealthScreen() {
  const t = useTranslations('health');
  const { status, findings, checks } = useHealth();
  const list = useTextFilter(findings, fieldsOf);
  const isHealthy = status === 'current' && findings.every(({ severity }) => severity === 'info');
  return (
    <Page title={t('title')} aside={<HealthHeadline healthyText={t('passed')} />}>
      <FilterBar list={list} label={t('filter')} example="severity:error" />
      <div className="grid grid-cols-1 items-start gap-4 px-4 sm:px-6 lg:grid-cols-[minmax(0,1fr)_20rem]">
        <div className="space-y-4">
          <HealthNotice />
          {status === 'loading' ? <Loading /> : null}
          {isHealthy ? (
            <Panel>
              <Empty title={t('empty')} command="swarm doctor">
                {t('emptyText')}
              </Empty>
            </Panel>
          ) : null}
          {list.total > 0 && list.shown.length === 0 ? (
            <NoMatch filter={list.applied} onClear={() => list.setFilter('')} />
          ) : null}
          <FindingsPanel
            title={t('findings')}
            findings={list.shown.filter(({ severity }) => severity !== 'info')}
          />
          <FindingsPanel
            title={t('hints')}
            findings={list.shown.filter(({ severity }) => severity === 'info')}
          />
        </div>
        {checks.length === 0 ? null : (
          <Panel title={t('checks')} isFlush>
            <ul className="divide-y divide-line/60">
              {checks.map((check) => (
                <CheckLine
                  key={check.name}
                  check={check}
                  isOutdated={status === 'failed' || status === 'frozen'}
                />
              ))}
            </ul>
          </Panel>
        )}
      </div>
    </Page>
  );
}
