'use client';

import { useMemo } from 'react';
import { useTranslations } from 'use-intl';

import type { ResponseOf } from '@skep/contract';

import { DRAIN_OUTCOMES, drainImpact, type DrainedService } from '../../live/drain.ts';
import { useRows } from '../../live/live.tsx';
import type { NodeRow } from '../../live/rows.ts';
import { Banner } from '../../ui/layout/panel.tsx';
import { usePartialTasks } from '../session/partial-tasks.tsx';

interface DrainImpactProps {
  readonly node: NodeRow;
  readonly volumes: Pick<ResponseOf<'listVolumePlacements'>, 'items' | 'isFailoverEnabled'>;
}

/** Shows the live effect of a drain on each service. */
export function DrainImpact({ node, volumes: { items: placements, isFailoverEnabled } }: DrainImpactProps) {
  const t = useTranslations('nodes.impact');
  const tasks = useRows('tasks');
  const services = useRows('services');
  const nodes = useRows('nodes');
  const impact = useMemo(
    () => drainImpact(node, { tasks, services, nodes, placements, isFailoverEnabled }),
    [node, tasks, services, nodes, placements, isFailoverEnabled],
  );
  const partial = usePartialTasks();
  const warning =
    partial === undefined ? null : (
      <Banner tone="warn">
        {partial} {t('allProjects')}
      </Banner>
    );
  if (impact.services.length === 0) {
    return warning ?? <p className="text-muted">{t('nothing')}</p>;
  }
  const outcomes = impact.services.flatMap((service) => service.outcomes);
  const waiting = outcomes.filter((outcome) => outcome === 'waits').length;
  return (
    <div className="space-y-3">
      {warning}
      <p className="figures">
        {t('sum', { moving: impact.moving, stopping: impact.stopping, targets: impact.targets })}
      </p>
      {waiting === 0 ? null : (
        <Banner tone="bad">{impact.targets === 0 ? t('noTarget') : t('waiting', { count: waiting })}</Banner>
      )}
      {outcomes.includes('startsEmpty') ? <Banner tone="bad">{t('failover')}</Banner> : null}
      <ul className="max-h-64 divide-y divide-line/60 overflow-y-auto rounded-sm border border-line bg-bg">
        {impact.services.map((service) => (
          <ServiceLine key={service.name} service={service} />
        ))}
      </ul>
    </div>
  );
}

function ServiceLine({ service }: { readonly service: DrainedService }) {
  const t = useTranslations('nodes.impact');
  const notes = [
    ...(service.volumes.length > 0 ? [t('volumes', { list: service.volumes.join(', ') })] : []),
    ...(service.constraints.length > 0 ? [t('constraints', { list: service.constraints.join(', ') })] : []),
  ];
  return (
    <li className="px-3 py-1.5">
      <p className="flex items-baseline justify-between gap-3">
        <span className="min-w-0 truncate font-medium">{service.name}</span>
        <span className="text-right">
          {DRAIN_OUTCOMES.filter((outcome) => service.outcomes.includes(outcome)).map((outcome) => (
            <span
              key={outcome}
              className={`block ${/^(?:moves|stops)$/.test(outcome) ? 'text-muted' : 'text-bad'}`}
            >
              {t(outcome, { count: service.outcomes.filter((each) => each === outcome).length })}
            </span>
          ))}
        </span>
      </p>
      {notes.map((note) => (
        <p key={note} className="text-xs break-words text-muted">
          {note}
        </p>
      ))}
    </li>
  );
}
