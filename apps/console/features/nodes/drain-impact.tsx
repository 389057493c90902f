'use client';

import { useMemo } from 'react';
import { useTranslations } from 'use-intl';

import type { ResponseOf } from '@skep/contract';

import { drainImpact, type DrainedService } from '../../live/drain.ts';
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
  return (
    <div className="space-y-3">
      {warning}
      <p className="figures">
        {t('sum', { moving: impact.moving, stopping: impact.stopping, targets: impact.targets })}
      </p>
      {impact.waiting > 0 ? <Banner tone="warn">{t('waiting', { count: impact.waiting })}</Banner> : null}
      {isFailoverEnabled && impact.services.some(({ bound }) => bound > 0) ? (
        <Banner tone="bad">{t('failover')}</Banner>
      ) : null}
      {impact.targets === 0 && impact.moving > 0 ? <Banner tone="bad">{t('noTarget')}</Banner> : null}
      <ul className="max-h-64 divide-y divide-line/60 overflow-y-auto rounded-sm border border-line bg-bg">
        {impact.services.map((service) => (
          <ServiceLine key={service.name} service={service} isFailoverEnabled={isFailoverEnabled} />
        ))}
      </ul>
    </div>
  );
}

function ServiceLine({
  service,
  isFailoverEnabled,
}: {
  readonly service: DrainedService;
  readonly isFailoverEnabled: boolean;
}) {
  const t = useTranslations('nodes.impact');
  const notes = [
    ...(service.volumes.length > 0 ? [t('volumes', { list: service.volumes.join(', ') })] : []),
    ...(service.constraints.length > 0 && !service.isGlobal
      ? [t('constraints', { list: service.constraints.join(', ') })]
      : []),
  ];
  return (
    <li className="px-3 py-1.5">
      <p className="flex items-baseline justify-between gap-3">
        <span className="min-w-0 truncate font-medium">{service.name}</span>
        <span className={service.isDown || service.bound > 0 ? 'text-bad' : 'text-muted'}>
          {service.isGlobal
            ? t('stops', { count: service.tasks })
            : service.bound > 0
              ? t(isFailoverEnabled ? 'startsEmpty' : 'waits', { count: service.bound })
              : service.isDown
                ? t('down', { count: service.tasks })
                : t('moves', { count: service.tasks })}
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
