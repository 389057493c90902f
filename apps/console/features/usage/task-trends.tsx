'use client';

import type { ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { usePolling } from '../../api/use-polling.ts';
import { routes } from '../../navigation/routes.ts';
import { maxValue } from '../../ui/charts/chart-model.ts';
import { firstKnownStep } from '../../ui/charts/spark-path.ts';
import { Sparkline } from '../../ui/charts/sparkline.tsx';
import { Bytes, Cpus } from '../../ui/format/quantity.tsx';
import { EntityLink } from '../../ui/layout/page.tsx';
import { Panel } from '../../ui/layout/panel.tsx';

/** The history gains one sample per minute. */
const POLL_INTERVAL_MS = 60_000;

/** Panel that compares the usage of a service's tasks, to show outliers. Hidden for a single task. */
export function TaskTrends({ service }: { readonly service: string }) {
  const t = useTranslations('usage');
  const { data } = usePolling(
    `tasks ${service}`,
    (signal) => call('listUsageTrends', { query: { of: 'tasks', service }, signal }),
    POLL_INTERVAL_MS,
  );
  const items = data?.items ?? [];
  if (items.length < 2) {
    return null;
  }
  const cpusTop = maxValue(items.map(({ cpusUsed }) => cpusUsed));
  const memoryTop = maxValue(items.map(({ memoryUsedBytes }) => memoryUsedBytes));
  const from = firstKnownStep(items.map(({ memoryUsedBytes }) => memoryUsedBytes));
  return (
    <Panel title={t('byTask')}>
      <p className="mb-3 text-xs text-muted">{t('byTaskText')}</p>
      <ul className="grid gap-x-6 gap-y-4 sm:grid-cols-2 lg:grid-cols-3 xl:grid-cols-4">
        {items.map(({ id, name, cpusUsed, memoryUsedBytes }) => (
          <li key={id} className="min-w-0">
            <EntityLink href={routes.task({ id, service, tab: 'metrics' })}>{name}</EntityLink>
            <Row name={t('used.cpu')} values={cpusUsed} top={cpusTop} from={from}>
              {(value) => <Cpus nanos={value * 1e9} />}
            </Row>
            <Row name={t('used.memory')} values={memoryUsedBytes} top={memoryTop} from={from}>
              {(value) => <Bytes value={value} />}
            </Row>
          </li>
        ))}
      </ul>
    </Panel>
  );
}

interface RowProps {
  readonly name: string;
  readonly values: readonly (number | null)[];
  readonly top: number;
  readonly from: number;
  readonly children: (value: number) => ReactNode;
}

function Row({ name, values, top, from, children }: RowProps) {
  const latest = values.findLast((value) => value !== null);
  return (
    <div className="mt-1">
      <p className="flex items-baseline justify-between gap-2 text-xs">
        <span className="text-muted">{name}</span>
        <span className="figures">{latest === undefined ? '–' : children(latest)}</span>
      </p>
      <Sparkline values={values} top={top} from={from} className="h-8 w-full" />
    </div>
  );
}
