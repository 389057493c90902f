'use client';

import {
  Ellipsis,
  FilePen,
  History,
  ImageUp,
  ListOrdered,
  RefreshCw,
  RotateCw,
  Scaling,
  Trash2,
} from 'lucide-react';
import { useRouter, useSearchParams } from 'next/navigation';
import { lazy, Suspense, useMemo } from 'react';
import { useTranslations } from 'use-intl';

import type { ServiceSummary } from '@skep/reasons';

import { AbsentPage, RemovedBanner } from '../../components/cluster/absent.tsx';
import { PortsCell } from '../../components/cluster/service-cells.tsx';
import { useConnection, useIsLoaded, useRows, useSummary } from '../../live/live.tsx';
import type { ServiceRow } from '../../live/rows.ts';
import { routes } from '../../navigation/routes.ts';
import { useLastKnown } from '../../ui/browser/use-last-known.ts';
import { Button, IconButton, LinkButton } from '../../ui/controls/button.tsx';
import { useShortcuts } from '../../ui/keyboard/keyboard.ts';
import { Page, PageFill, Tabs } from '../../ui/layout/page.tsx';
import { Loading } from '../../ui/layout/states.tsx';
import { Menu } from '../../ui/popups/menu.tsx';
import { StateBadge } from '../../ui/status/state-badge.tsx';
import { ServiceActions, useServiceDialog } from '../services/service-actions.tsx';
import { useServiceShell } from '../services/service-shell.ts';
import { useBlocked } from '../session/blocked.ts';
import { ServiceOverview } from './service-overview.tsx';

const LogViewer = lazy(() =>
  import('../../components/logs/log-viewer.tsx').then((module) => ({ default: module.LogViewer })),
);
const ServiceConfig = lazy(() =>
  import('./service-config.tsx').then((module) => ({ default: module.ServiceConfig })),
);
const ServiceEvents = lazy(() =>
  import('./service-events.tsx').then((module) => ({ default: module.ServiceEvents })),
);
const ServiceTasks = lazy(() =>
  import('./service-tasks.tsx').then((module) => ({ default: module.ServiceTasks })),
);
const ServiceVersions = lazy(() =>
  import('./service-versions.tsx').then((module) => ({ default: module.ServiceVersions })),
);
const ServiceYaml = lazy(() =>
  import('./service-yaml.tsx').then((module) => ({ default: module.ServiceYaml })),
);

const UsageCharts = lazy(() =>
  import('../usage/usage-charts.tsx').then((module) => ({ default: module.UsageCharts })),
);

const TABS = ['overview', 'tasks', 'logs', 'metrics', 'versions', 'config', 'yaml', 'events'] as const;
type TabKey = (typeof TABS)[number];

export function ServiceScreen() {
  return (
    <ServiceActions>
      <ServiceLookup />
    </ServiceActions>
  );
}

/** Looks up a service by name or id. It keeps the last known state if the service is removed. */
function useNamedService(name: string): {
  readonly service: ServiceRow | undefined;
  readonly isGone: boolean;
} {
  const services = useRows('services');
  const found = useMemo(
    () => services.find((service) => service.spec.name === name || service.id === name),
    [services, name],
  );
  const service = useLastKnown(found, name);
  return { service, isGone: found === undefined && service !== undefined };
}

function ServiceLookup() {
  const t = useTranslations('service');
  const search = useSearchParams();
  const name = search.get('name') ?? '';
  const tab = TABS.find((key) => key === search.get('tab')) ?? 'overview';
  const isLoaded = useIsLoaded();
  const { service, isGone } = useNamedService(name);
  const summary = useSummary(service);
  const s = useTranslations('services');
  const crumbs = [{ label: s('title'), href: routes.services() }];
  if (!isLoaded || service === undefined || summary === undefined) {
    return (
      <AbsentPage
        title={name}
        crumbs={crumbs}
        message={t('unknown', { name })}
        hint={t('unknownText')}
        back={{ label: t('toList'), href: routes.services() }}
      />
    );
  }
  return <ServicePage service={service} summary={summary} tab={tab} isGone={isGone} />;
}

interface ServicePageProps {
  readonly service: ServiceRow;
  readonly summary: ServiceSummary;
  readonly tab: TabKey;
  readonly isGone: boolean;
}

function ServicePage({ service, summary, tab, isGone }: ServicePageProps) {
  const t = useTranslations('service');
  const s = useTranslations('services');
  const { name } = service.spec;
  const openDialog = useServiceDialog();
  const openShell = useServiceShell();
  const router = useRouter();
  const { freshness } = useConnection();
  useShortcuts({
    s: () => openDialog('scale', service),
    '+': () => openDialog('scale', service),
    '-': () => openDialog('scale', service),
    r: () => openDialog('restart', service),
    b: () => openDialog('rollback', service),
    e: () => router.push(routes.deploy({ service: name })),
    x: () => openShell(summary),
    ...Object.fromEntries(
      TABS.map((key, index) => [
        String(index + 1),
        () => {
          document
            .querySelector<HTMLAnchorElement>(
              `a[href="${routes.service({ name, tab: key === 'overview' ? '' : key })}"]`,
            )
            ?.click();
        },
      ]),
    ),
  });
  const tabs = TABS.map((key) => ({
    key,
    label: t(`tabs.${key}`),
    href: routes.service({ name, tab: key === 'overview' ? '' : key }),
  }));
  return (
    <Page
      title={name}
      crumbs={[{ label: s('title'), href: routes.services() }]}
      aside={
        <span className="flex flex-wrap items-center gap-x-4 gap-y-1">
          <StateBadge state={summary.state} />
          <PortsCell service={service} />
        </span>
      }
      actions={isGone ? null : <HeaderActions service={service} />}
      tabs={<Tabs tabs={tabs} current={tab} label={t('tabsLabel')} />}
    >
      {isGone ? (
        <div className="px-4 pt-4 sm:px-6">
          <RemovedBanner
            name={name}
            actions={<LinkButton href={routes.services()}>{t('toList')}</LinkButton>}
          />
        </div>
      ) : null}
      <div
        className={
          isGone || freshness === 'offline'
            ? 'flex min-h-0 flex-1 flex-col opacity-70'
            : 'flex min-h-0 flex-1 flex-col'
        }
      >
        <Suspense fallback={<Loading />}>
          {tab === 'overview' ? <ServiceOverview service={service} summary={summary} /> : null}
          {tab === 'tasks' ? <ServiceTasks service={service} /> : null}
          {tab === 'logs' ? (
            <PageFill>
              <LogViewer select={{ services: [service.id], previous: true }} name={name} />
            </PageFill>
          ) : null}
          {tab === 'metrics' ? (
            <div className="px-4 py-4 sm:px-6">
              <UsageCharts of={{ service: service.id }} />
            </div>
          ) : null}
          {tab === 'versions' ? <ServiceVersions key={service.id} service={service} /> : null}
          {tab === 'config' ? <ServiceConfig service={service} /> : null}
          {tab === 'yaml' ? <ServiceYaml key={service.id} service={service} /> : null}
          {tab === 'events' ? <ServiceEvents name={name} /> : null}
        </Suspense>
      </div>
    </Page>
  );
}

function HeaderActions({ service }: { readonly service: ServiceRow }) {
  const s = useTranslations('services');
  const router = useRouter();
  const openDialog = useServiceDialog();
  const operate = useBlocked('service.operate');
  const write = useBlocked('service.write');
  const isScalable = service.spec.mode.type === 'replicated';
  const hasVersions = service.previousSpec !== undefined;
  return (
    <>
      <Button
        icon={<ImageUp size={14} strokeWidth={1.75} />}
        blocked={write}
        onClick={() => {
          openDialog('image', service);
        }}
      >
        {s('imageNew')}
      </Button>
      <Button
        icon={<Scaling size={14} strokeWidth={1.75} />}
        blocked={isScalable ? operate : s('scaleNot')}
        onClick={() => {
          openDialog('scale', service);
        }}
      >
        {s('scale')}
      </Button>
      <Menu
        trigger={
          <IconButton label={s('actionsOf', { name: service.spec.name })} tone="plain">
            <Ellipsis size={16} />
          </IconButton>
        }
        entries={[
          {
            key: 'edit',
            label: s('edit'),
            shortcut: 'e',
            icon: <FilePen size={14} />,
            blocked: write,
            onSelect: () => {
              router.push(routes.deploy({ service: service.spec.name }));
            },
          },
          {
            key: 'pull',
            label: s('pull'),
            icon: <RefreshCw size={14} />,
            blocked: write,
            onSelect: () => {
              openDialog('pull', service);
            },
          },
          {
            key: 'restart',
            label: s('restart'),
            shortcut: 'r',
            icon: <RotateCw size={14} />,
            blocked: operate,
            onSelect: () => {
              openDialog('restart', service);
            },
          },
          {
            key: 'rollback',
            label: s('rollback'),
            shortcut: 'b',
            icon: <History size={14} />,
            blocked: hasVersions ? operate : s('rollbackNone'),
            onSelect: () => {
              openDialog('rollback', service);
            },
          },
          {
            key: 'versions',
            label: s('versions'),
            icon: <ListOrdered size={14} />,
            onSelect: () => {
              router.push(routes.service({ name: service.spec.name, tab: 'versions' }));
            },
          },
          'line',
          {
            key: 'remove',
            label: s('remove'),
            tone: 'danger',
            icon: <Trash2 size={14} />,
            blocked: write,
            onSelect: () => {
              openDialog('remove', service);
            },
          },
        ]}
      />
    </>
  );
}
