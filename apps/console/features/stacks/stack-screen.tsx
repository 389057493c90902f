'use client';

import { FilePen, Trash2 } from 'lucide-react';
import { useRouter, useSearchParams } from 'next/navigation';
import { Suspense } from 'react';
import { useTranslations } from 'use-intl';

import type { SummarisedService } from '@skep/reasons';

import { useSyncedCall } from '../../api/call.ts';
import { useDomainsOf } from '../../api/use-domains.ts';
import { AbsentPage } from '../../components/cluster/absent.tsx';
import { ImageName, PortsCell, TasksCell } from '../../components/cluster/service-cells.tsx';
import { useServiceHeadline } from '../../components/cluster/use-explanations.ts';
import { useIsLoaded, useRows } from '../../live/live.tsx';
import { principalName } from '../../live/principal-name.ts';
import { stackOf } from '../../live/rows.ts';
import { routes } from '../../navigation/routes.ts';
import { lazyNamed } from '../../ui/browser/lazy.tsx';
import { Button, LinkButton } from '../../ui/controls/button.tsx';
import { useConfirmation } from '../../ui/dialogs/use-confirmation.tsx';
import { RelTime } from '../../ui/format/quantity.tsx';
import { EntityLink, Page, Tabs } from '../../ui/layout/page.tsx';
import { Panel } from '../../ui/layout/panel.tsx';
import { Loading } from '../../ui/layout/states.tsx';
import { StateBadge } from '../../ui/status/state-badge.tsx';
import { OpenLink } from '../domains/open-link.tsx';
import { useBlocked } from '../session/blocked.ts';
import { StackStopButton } from './stack-stop-button.tsx';
import { useStacks, type StackSummary } from './stacks-screen.tsx';

const StackGit = lazyNamed(async () => (await import('./git/stack-git.tsx')).StackGit);
const StackRevisions = lazyNamed(async () => (await import('./stack-revisions.tsx')).StackRevisions);
const StackSource = lazyNamed(async () => (await import('./stack-source.tsx')).StackSource);

const TABS = ['services', 'source', 'revisions', 'git'] as const;
type TabKey = (typeof TABS)[number];

export function StackScreen() {
  const t = useTranslations('stacks');
  const search = useSearchParams();
  const name = search.get('name') ?? '';
  const isLoaded = useIsLoaded();
  const summary = useStacks().find((each) => each.name === name);
  const crumbs = [{ label: t('title'), href: routes.stacks() }];
  if (!isLoaded || summary === undefined) {
    return (
      <AbsentPage
        title={name}
        crumbs={crumbs}
        message={t('unknown', { name })}
        hint={t('unknownText')}
        back={{ label: t('toList'), href: routes.stacks() }}
        logsHref={routes.endedTasks({ stack: name })}
      />
    );
  }
  return <StackPage summary={summary} tab={TABS.find((key) => key === search.get('tab')) ?? 'services'} />;
}

function StackPage({ summary, tab }: { readonly summary: StackSummary; readonly tab: TabKey }) {
  const t = useTranslations('stacks');
  const c = useTranslations('common');
  const shell = useTranslations('shell');
  const router = useRouter();
  const syncedCall = useSyncedCall();
  const blocked = useBlocked('stack.write');
  const { name, stack } = summary;
  const domains = useDomainsOf(summary.services.map(({ service }) => service));
  const removal = useConfirmation(() => ({
    title: t('removeTitle', { name }),
    text: t('removeText', { count: summary.services.length }),
    typeName: name,
    command: `swarm stack rm ${name}`,
    act: async () => {
      await syncedCall('removeStack', { params: { stack: name } });
      router.push(routes.stacks());
    },
  }));
  return (
    <Page
      title={name}
      crumbs={[{ label: t('title'), href: routes.stacks() }]}
      aside={
        <span className="flex flex-wrap items-center gap-4">
          <StateBadge state={summary.state} />
          {stack === undefined ? null : (
            <span className="text-muted">
              <code className="text-text">#{stack.revision}</code> <RelTime atMs={stack.updatedAtMs} />{' '}
              {t('by', { name: principalName(stack.deployedBy) })}
            </span>
          )}
        </span>
      }
      actions={
        <>
          <OpenLink domains={domains.data} />
          <LinkButton href={routes.logs({ stacks: name })}>{shell('entries.logs')}</LinkButton>
          <LinkButton href={routes.newStack({ from: name })} icon={<FilePen size={14} strokeWidth={1.75} />}>
            {t('edit')}
          </LinkButton>
          <StackStopButton summary={summary} />
          <Button
            tone="danger"
            icon={<Trash2 size={14} strokeWidth={1.75} />}
            blocked={blocked}
            onClick={() => {
              removal.open();
            }}
          >
            {c('remove')}
          </Button>
        </>
      }
      tabs={
        <Tabs
          label={t('tabsLabel')}
          current={tab}
          tabs={TABS.map((key) => ({
            key,
            label: t(`tabs.${key}`),
            href: routes.stack(key === 'services' ? { name } : { name, tab: key }),
            ...(key === 'services' ? { count: summary.services.length } : {}),
          }))}
        />
      }
    >
      <Suspense fallback={<Loading />}>
        {tab === 'services' ? <Services summary={summary} /> : null}
        {tab === 'source' ? (
          <StackSource key={name} name={name} revision={stack?.revision} services={summary.services} />
        ) : null}
        {tab === 'revisions' ? <StackRevisions key={name} name={name} current={stack?.revision} /> : null}
        {tab === 'git' ? <StackGit key={name} name={name} stack={stack} /> : null}
      </Suspense>
      {removal.dialog}
    </Page>
  );
}

function Services({ summary }: { readonly summary: StackSummary }) {
  const t = useTranslations('stacks');
  const networks = useRows('networks').filter((network) => stackOf(network.spec.labels) === summary.name);
  return (
    <div className="space-y-4 px-4 py-4 sm:px-6">
      <ul className="divide-y divide-line/60 rounded-md border border-line bg-surface">
        {summary.services.map((each) => (
          <ServiceLine key={each.service.id} each={each} prefix={`${summary.name}_`} />
        ))}
        {summary.services.length === 0 ? <li className="px-4 py-6 text-muted">{t('noServices')}</li> : null}
      </ul>
      {networks.length === 0 ? null : (
        <Panel title={t('networks')}>
          <ul className="space-y-1">
            {networks.map((network) => (
              <li key={network.id} className="flex gap-4">
                <span className="font-medium">{network.spec.name}</span>
                <code className="text-muted">
                  {(network.ipam ?? []).map(({ subnet }) => subnet).join(', ')}
                </code>
              </li>
            ))}
          </ul>
        </Panel>
      )}
    </div>
  );
}

function ServiceLine({ each, prefix }: { readonly each: SummarisedService; readonly prefix: string }) {
  const cause = useServiceHeadline();
  const { service, summary } = each;
  const { name } = service.spec;
  return (
    <li className="grid items-center gap-x-4 gap-y-1 px-4 py-2 sm:grid-cols-[168px_minmax(120px,1fr)_190px] lg:grid-cols-[168px_minmax(120px,1fr)_190px_minmax(0,280px)_130px]">
      <StateBadge state={summary.state} />
      <EntityLink href={routes.service({ name })}>
        {name.startsWith(prefix) ? name.slice(prefix.length) : name}
      </EntityLink>
      <TasksCell summary={summary} />
      <span className="truncate max-lg:hidden">
        <ImageName image={service.spec.task.container.image} max={32} />
      </span>
      <span className="max-lg:hidden">
        <PortsCell service={service} />
      </span>
      {summary.culprit === undefined ? null : (
        <p className="col-span-full text-xs text-muted">└ {cause(summary)}</p>
      )}
    </li>
  );
}
