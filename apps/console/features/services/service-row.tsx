'use client';

import { Ellipsis, SquareTerminal, Terminal } from 'lucide-react';
import { memo } from 'react';
import { useTranslations } from 'use-intl';

import { ServiceLink } from '../../components/cluster/entity-links.tsx';
import { findingNote } from '../../components/cluster/findings.tsx';
import type { ServiceRow } from '../../live/rows.ts';
import type { SummarisedService } from '../../live/summaries.ts';
import { routes } from '../../navigation/routes.ts';
import { LazyBoundary, lazyNamed } from '../../ui/browser/lazy.tsx';
import { useNavigate } from '../../ui/browser/navigate.tsx';
import { IconButton } from '../../ui/controls/button.tsx';
import { RelTime } from '../../ui/format/quantity.tsx';
import { Menu } from '../../ui/popups/menu.tsx';
import { StateBadge } from '../../ui/status/state-badge.tsx';
import { useBlocked } from '../session/blocked.ts';
import { useScaleNotices } from './scale/scale-context.tsx';
import { TasksStepper } from './scale/scale-stepper.tsx';
import { useServiceEntries } from './service-actions.tsx';
import { runningTask, useServiceShell } from './service-shell.ts';

const ScaleNote = lazyNamed(async () => (await import('./scale-note.tsx')).ScaleNote);

/** The menu with the actions of a service in a list. */
export function RowMenu({ row: { service, summary } }: { readonly row: SummarisedService }) {
  const t = useTranslations('services');
  const tasks = useTranslations('tasks');
  const navigate = useNavigate();
  const openShell = useServiceShell();
  const exec = useBlocked('task.exec');
  const { name } = service.spec;
  const { scale, image, pull, edit, restart, rollback, remove } = useServiceEntries(service);
  return (
    <Menu
      heading={name}
      trigger={
        <IconButton label={t('actionsOf', { name })}>
          <Ellipsis size={16} />
        </IconButton>
      }
      entries={[
        {
          key: 'logs',
          label: t('logs'),
          shortcut: 'l',
          icon: <Terminal size={14} />,
          onSelect: () => navigate(routes.service({ name, tab: 'logs' })),
        },
        {
          key: 'shell',
          label: t('shell'),
          shortcut: 'x',
          icon: <SquareTerminal size={14} />,
          blocked: runningTask(summary) === undefined ? tasks('shellNeedsRunning') : exec,
          onSelect: () => openShell(summary),
        },
        scale,
        image,
        pull,
        edit,
        restart,
        rollback,
        'line',
        remove,
      ]}
    />
  );
}

export const RowActions = memo(function RowActions({ row }: { readonly row: SummarisedService }) {
  const t = useTranslations('services');
  const navigate = useNavigate();
  const { name } = row.service.spec;
  return (
    <>
      <span className="hidden items-center opacity-0 group-focus-within:opacity-100 group-hover:opacity-100 group-focus:opacity-100 md:inline-flex">
        <IconButton
          label={t('logsOf', { name })}
          onClick={() => navigate(routes.service({ name, tab: 'logs' }))}
        >
          <Terminal size={14} />
        </IconButton>
      </span>
      <RowMenu row={row} />
    </>
  );
});

/** Lazily loads the scale confirmation or error below a row. */
export function StepsNote({ service }: { readonly service: ServiceRow }) {
  return (
    <LazyBoundary>
      <ScaleNote service={service} />
    </LazyBoundary>
  );
}

/** Card that replaces a service's row on a phone. */
export const ServiceCard = memo(function ServiceCard({ row }: { readonly row: SummarisedService }) {
  const { service, summary } = row;
  const hasNotice = useScaleNotices().has(service.id);
  return (
    <div className="flex items-start gap-2">
      <div className="min-w-0 flex-1 space-y-1">
        <div className="flex items-baseline justify-between gap-3">
          <ServiceLink name={service.spec.name} className="min-w-0 truncate py-1 text-base" />
          <StateBadge state={summary.state} />
        </div>
        {findingNote(summary.state.finding)}
        <div className="flex flex-wrap items-center justify-between gap-x-3 text-muted">
          <TasksStepper row={row} />
          <span className="text-xs">
            <RelTime atMs={service.updatedAtMs} />
          </span>
        </div>
        {hasNotice ? <StepsNote service={service} /> : null}
      </div>
      <RowActions row={row} />
    </div>
  );
});
