'use client';

import { useTranslations } from 'use-intl';

import { useRows } from '../../live/live.tsx';
import { isReporting, nodeName } from '../../live/rows.ts';
import { Page } from '../../ui/layout/page.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { UsageCharts } from '../usage/usage-charts.tsx';

/** Page with all usage charts of the cluster. Its path is `/usage`, because `/metrics` is for Prometheus. */
export function MetricsScreen() {
  const t = useTranslations('shell');
  return (
    <Page title={t('entries.usage')}>
      <div className="space-y-4 px-4 sm:px-6">
        <MissingNodes />
        <UsageCharts of={{}} />
      </div>
    </Page>
  );
}

/** Explains why the cluster totals drop while nodes are unreachable. */
function MissingNodes() {
  const t = useTranslations('usage');
  const names = useRows('nodes')
    .filter((node) => !isReporting(node))
    .map((node) => nodeName(node));
  const [name] = names;
  return name === undefined ? null : (
    <Banner tone="warn">{t('missingNodes', { count: names.length, name })}</Banner>
  );
}
