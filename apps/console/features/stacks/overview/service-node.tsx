'use client';

import clsx from 'clsx';
import { Box, Globe } from 'lucide-react';
import type { ReactElement } from 'react';
import { useTranslations } from 'use-intl';

import { startAfterOf } from '@skep/model/start-order';
import type { Family } from '@skep/reasons';

import type { DomainItem } from '../../../api/use-domains.ts';
import { consoleHosts } from '../../../components/cluster/port-links.ts';
import { ImageName } from '../../../components/cluster/service-cells.tsx';
import { isAsleep } from '../../../live/rows.ts';
import type { SummarisedService } from '../../../live/summaries.ts';
import { routes } from '../../../navigation/routes.ts';
import { EntityLink } from '../../../ui/layout/page.tsx';
import { SlotBar } from '../../../ui/status/slot-bar.tsx';
import { StateBadge } from '../../../ui/status/state-badge.tsx';
import { AddressLink } from '../../domains/address-cell.tsx';
import { addressesOf } from '../../domains/addresses.ts';
import { RowMenu } from '../../services/service-row.tsx';
import { DriftBadge } from '../drift-badge.tsx';
import { ResourceLink } from './resource-link.tsx';
import { resourcesOf, shortName } from './resources.ts';

/** These heights match the classes below, so that the layout needs no measurement. */
const HEADER_PX = 66;
const LINE_PX = 24;
const LINES_PADDING_PX = 9;
const LINES_MAX = 6;

const BORDERS: Readonly<Partial<Record<Family, string>>> = {
  bad: 'border-bad',
  warn: 'border-warn',
  go: 'border-go',
};

/** Returns the lines below a service's state: its image, addresses, volumes, secrets and configs. */
export function linesOf(
  stack: string,
  { service }: SummarisedService,
  domains: readonly DomainItem[],
): readonly ReactElement[] {
  const icon = { size: 13, 'aria-hidden': true, className: 'shrink-0 text-muted' };
  const own = domains.filter((item) => item.service?.id === service.id);
  return [
    <span key="image" className="flex min-w-0 items-center gap-2 text-muted">
      <Box {...icon} />
      <span className="truncate *:text-xs!">
        <ImageName image={service.spec.task.container.image} max={26} />
      </span>
    </span>,
    ...addressesOf([service], own, consoleHosts()).map((address, at) => (
      <span key={`address ${String(at)}`} className="flex min-w-0 items-center gap-2">
        <Globe {...icon} />
        <AddressLink address={address} />
      </span>
    )),
    ...resourcesOf(service).map((resource) => (
      <ResourceLink key={`${resource.kind} ${resource.name}`} stack={stack} {...resource} />
    )),
  ];
}

export function nodeHeight(lineCount: number): number {
  return HEADER_PX + (lineCount === 0 ? 0 : LINES_PADDING_PX + Math.min(lineCount, LINES_MAX) * LINE_PX);
}

interface ServiceNodeProps {
  readonly stack: string;
  readonly row: SummarisedService;
  readonly lines: readonly ReactElement[];
  readonly isDrifted: boolean;
}

/** Card of one service in the diagram. It names its dependencies for screen readers, which skip the edges. */
export function ServiceNode({ stack, row, lines, isDrifted }: ServiceNodeProps) {
  const { service, summary } = row;
  const t = useTranslations('stacks.overview');
  const s = useTranslations('services');
  const { name, labels } = service.spec;
  const { healthy, desired, state } = summary;
  const href = routes.service({ name });
  const shown = lines.length > LINES_MAX ? lines.slice(0, LINES_MAX - 1) : lines;
  return (
    <div
      className={clsx('h-full rounded-md border bg-surface', BORDERS[state.family] ?? 'border-control/60')}
    >
      <div className="flex h-[64px] flex-col justify-center gap-0.5 px-3">
        <div title={name} className="flex items-center justify-between gap-2">
          <EntityLink href={href} className="min-w-6 truncate text-base leading-6 font-semibold!">
            {shortName(stack, name)}
          </EntityLink>
          {isDrifted ? <DriftBadge /> : null}
          {isAsleep(service) ? null : (
            <span aria-hidden="true" className="ml-auto whitespace-nowrap figures">
              {healthy}
              <span className="text-muted">/{desired}</span>
            </span>
          )}
          <span className="-my-1 -mr-2">
            <RowMenu row={row} />
          </span>
        </div>
        <div className="flex items-center justify-between gap-3 overflow-hidden">
          <StateBadge state={state} className="text-xs" />
          <SlotBar
            slots={summary.bar}
            label={s('tasksOf', { healthy, desired })}
            className="max-w-24 min-w-0 flex-1 justify-end overflow-hidden"
          />
        </div>
      </div>
      {startAfterOf(labels).map(({ service: other, condition }) => (
        <p key={other} className="sr-only">
          {t(`dependsOn.${condition}`, { name: shortName(stack, other) })}
        </p>
      ))}
      {lines.length === 0 ? null : (
        <ul className="border-t border-line px-3 py-[4px] text-xs *:flex *:h-[24px] *:items-center">
          {shown.map((line) => (
            <li key={line.key}>{line}</li>
          ))}
          {shown.length === lines.length ? null : (
            <li>
              <EntityLink href={href} className="ml-[21px] leading-6 font-normal! text-muted">
                {t('more', { count: lines.length - shown.length })}
              </EntityLink>
            </li>
          )}
        </ul>
      )}
    </div>
  );
}
