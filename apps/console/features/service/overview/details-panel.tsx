'use client';

import { useTranslations } from 'use-intl';

import type { ServiceSummary } from '@skep/reasons';

import type { ServiceRow } from '../../../live/rows.ts';
import { Bytes, Cpus, RelTime, useDuration } from '../../../ui/format/quantity.tsx';
import { Fact, FactsPanel } from '../../../ui/layout/panel.tsx';
import { UpdatePolicy } from '../rollout/update-policy.tsx';

interface DetailsPanelProps {
  readonly service: ServiceRow;
  readonly summary: ServiceSummary;
}

export function DetailsPanel({ service, summary }: DetailsPanelProps) {
  const t = useTranslations('service');
  const duration = useDuration();
  const { spec } = service;
  const { resources, restart, placement } = spec.task;
  const condition = restart?.condition ?? 'any';
  // The strategy is on the Settings tab. Its parser would enlarge the page's initial scripts.
  const isRolling = (spec.labels?.['skep.update.strategy'] ?? 'rolling') === 'rolling';
  return (
    <FactsPanel title={t('details')}>
      <Fact name={t('mode')}>
        {spec.mode.type === 'replicated'
          ? t('modeReplicated', { count: spec.mode.replicas })
          : t(`modes.${spec.mode.type}`)}
      </Fact>
      <Fact name={t('reserved')}>
        <Amounts {...resources?.reservations} none={t('none')} />
      </Fact>
      <Fact name={t('limits')}>
        <Amounts {...resources?.limits} none={t('noLimit')} />
      </Fact>
      <Fact name={t('restart')}>
        {t(`restartOn.${summary.isJob && condition === 'any' ? 'on-failure' : condition}`, {
          delay: duration((restart?.delayNs ?? 5e9) / 1e6),
        })}
      </Fact>
      {(placement?.constraints ?? []).length === 0 ? null : (
        <Fact name={t('constraints')}>
          {(placement?.constraints ?? []).map((constraint) => (
            <code key={constraint} className="block">
              {constraint}
            </code>
          ))}
        </Fact>
      )}
      {summary.isJob || !isRolling ? null : (
        <Fact name={t('update')}>
          <UpdatePolicy service={service} phase="update" />
        </Fact>
      )}
      <Fact name={t('created')}>
        <RelTime atMs={service.createdAtMs} />
      </Fact>
    </FactsPanel>
  );
}

interface AmountsProps {
  readonly nanoCpus?: number | undefined;
  readonly memoryBytes?: number | undefined;
  readonly none: string;
}

function Amounts({ nanoCpus, memoryBytes, none }: AmountsProps) {
  if (nanoCpus === undefined && memoryBytes === undefined) {
    return <span className="text-muted">{none}</span>;
  }
  return (
    <span className="space-x-2">
      {nanoCpus === undefined ? null : <Cpus nanos={nanoCpus} />}
      {memoryBytes === undefined ? null : <Bytes value={memoryBytes} />}
    </span>
  );
}
