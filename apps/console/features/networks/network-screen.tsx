'use client';

import { useSearchParams } from 'next/navigation';
import { useMemo } from 'react';
import { useTranslations } from 'use-intl';

import { isEncryptedNetwork } from '@skep/model/network-encryption';

import { call } from '../../api/call.ts';
import { usePolling } from '../../api/use-polling.ts';
import { AbsentPage, RemovedBanner } from '../../components/cluster/absent.tsx';
import { NodeLink, ServiceLink } from '../../components/cluster/entity-links.tsx';
import { NodeBadge } from '../../components/cluster/node-badge.tsx';
import { useIsLoaded, useNodeOf, useRows, useThrottledTasks } from '../../live/live.tsx';
import { nodeName, taskName, type NetworkRow } from '../../live/rows.ts';
import { routes, taskHref } from '../../navigation/routes.ts';
import { useLastKnown } from '../../ui/browser/use-last-known.ts';
import { Button } from '../../ui/controls/button.tsx';
import { CopyId } from '../../ui/controls/copy.tsx';
import { RelTime } from '../../ui/format/quantity.tsx';
import { EntityLink, Page } from '../../ui/layout/page.tsx';
import { Fact, FactsPanel, Panel } from '../../ui/layout/panel.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { MembersTable } from './members-table.tsx';
import { addressesOn, membersOf, publishedPorts, type PublishedPort } from './network-members.ts';
import { useNetworkRemoval } from './use-network-removal.ts';

const POLL_INTERVAL_MS = 5_000;

/** Panel that lists the standalone containers on a network. Hidden if there are none. */
function NetworkContainers({ network }: { readonly network: NetworkRow }) {
  const t = useTranslations('networks');
  const { data, error } = usePolling(
    network.spec.attachable === true ? network.id : undefined,
    (signal) => call('listNetworkContainers', { params: { network: network.id }, signal }),
    POLL_INTERVAL_MS,
  );
  const items = data?.items ?? [];
  return items.length === 0 && error === undefined ? null : (
    <Panel title={t('containers')}>
      <InlineProblem error={error} />
      <ul>
        {items.map(({ id, name, nodeId, node, addresses, isRunning }) => (
          <li key={id} className="flex min-h-6 items-center justify-between gap-3">
            <span className="truncate">
              {name} <NodeLink name={node} id={nodeId} className="font-normal! text-muted" />
              {isRunning ? null : <span className="text-muted"> {t('isStopped')}</span>}
            </span>
            <code className="text-muted">{addresses.join(', ')}</code>
          </li>
        ))}
      </ul>
    </Panel>
  );
}

/** Detail page of a network: its services, addresses and published ports. */
export function NetworkScreen() {
  const t = useTranslations('networks');
  const name = useSearchParams().get('name') ?? '';
  const isLoaded = useIsLoaded();
  const networks = useRows('networks');
  const found = networks.find((network) => network.spec.name === name || network.id === name);
  const network = useLastKnown(found, name);
  const removal = useNetworkRemoval();
  const c = useTranslations('common');
  const crumbs = [{ label: t('title'), href: routes.networks() }];
  if (!isLoaded || network === undefined) {
    return (
      <AbsentPage
        title={name}
        crumbs={crumbs}
        message={t('unknown', { name })}
        hint={t('unknownText')}
        back={{ label: t('toList'), href: routes.networks() }}
      />
    );
  }
  return (
    <Page
      title={network.spec.name}
      crumbs={crumbs}
      actions={
        found && (
          <Button tone="danger" blocked={removal.blockedOf(found)} onClick={() => removal.open(found)}>
            {c('remove')}
          </Button>
        )
      }
    >
      {removal.dialog}
      <NetworkDetails network={network} isGone={found === undefined} />
    </Page>
  );
}

function NetworkDetails({ network, isGone }: { readonly network: NetworkRow; readonly isGone: boolean }) {
  const t = useTranslations('networks');
  const networks = useRows('networks');
  const services = useRows('services');
  const members = useMemo(() => membersOf(network, services, networks), [network, services, networks]);
  const ports = useMemo(
    () =>
      publishedPorts(
        members.map(({ service }) => service),
        services,
      ),
    [members, services],
  );
  return (
    <div className="space-y-4 px-4 pb-4 sm:px-6">
      {isGone ? <RemovedBanner name={network.spec.name} /> : null}
      <Panel title={t('members')} isFlush>
        {members.length === 0 ? (
          <p className="px-4 py-6 text-muted">{t('noMembers')}</p>
        ) : (
          <>
            <p className="px-4 py-3 text-muted">
              {network.spec.ingress === true ? t('meshText') : t('membersText')}
            </p>
            <MembersTable members={members} />
          </>
        )}
      </Panel>
      <div className="grid items-start gap-4 lg:grid-cols-2">
        <NetworkFacts network={network} />
        <div className="space-y-4">
          <Ports ports={ports} />
          <Addresses network={network} />
          <NetworkContainers network={network} />
        </div>
      </div>
    </div>
  );
}

function NetworkFacts({ network }: { readonly network: NetworkRow }) {
  const t = useTranslations('networks');
  const { spec, ipam = [], vni } = network;
  const options = [
    spec.ingress === true ? t('mesh') : '',
    spec.attachable === true ? t('attachable') : '',
    spec.internal === true ? t('internal') : '',
    isEncryptedNetwork(spec.driverOpts) ? t('encrypted') : '',
  ].filter((part) => part !== '');
  return (
    <FactsPanel title={t('overview')}>
      <Fact name={t('id')}>
        <CopyId id={network.id} />
      </Fact>
      <Fact name={t('driver')}>{spec.driver ?? 'overlay'}</Fact>
      <Fact name={t('subnet')}>
        <code>{ipam.map(({ subnet }) => subnet).join(', ')}</code>
      </Fact>
      <Fact name={t('gateway')}>
        <code>{ipam.map(({ gateway }) => gateway).join(', ')}</code>
      </Fact>
      {vni === undefined ? null : (
        <Fact name="VNI">
          <code>{vni}</code>
        </Fact>
      )}
      {options.length === 0 ? null : <Fact name={t('options')}>{options.join(', ')}</Fact>}
      <Fact name={t('created')}>
        <RelTime atMs={network.createdAtMs} />
      </Fact>
    </FactsPanel>
  );
}

function Ports({ ports }: { readonly ports: readonly PublishedPort[] }) {
  const t = useTranslations('networks');
  return (
    <Panel title={t('ports')}>
      {ports.length === 0 ? (
        <p className="text-muted">{t('noPorts')}</p>
      ) : (
        <ul className="space-y-1">
          {ports.map(({ port, service, conflicts }) => (
            <li
              key={`${service.id} ${String(port.publishedPort)} ${port.protocol} ${String(port.targetPort)}`}
            >
              <code>
                {port.publishedPort}/{port.protocol}
              </code>{' '}
              → <ServiceLink name={service.spec.name} />
              <code>:{port.targetPort}</code>{' '}
              <span className="text-muted">
                {port.publishMode === 'ingress' ? t('ingressMode') : t('hostMode')}
              </span>
              {conflicts.length === 0 ? null : (
                <p className="text-warn">
                  {t('portConflicts', { names: conflicts.map(({ spec }) => spec.name).join(', ') })}
                </p>
              )}
            </li>
          ))}
        </ul>
      )}
    </Panel>
  );
}

const TASKS_MAX = 50;

function Addresses({ network }: { readonly network: NetworkRow }) {
  const t = useTranslations('networks');
  const tasks = useThrottledTasks();
  const nodeOf = useNodeOf();
  const nodeGroups = useMemo(
    () =>
      addressesOn(network, tasks)
        .map((group) => ({ ...group, node: nodeOf(group.nodeId) }))
        .toSorted((a, b) =>
          (a.node === undefined ? a.nodeId : nodeName(a.node)).localeCompare(
            b.node === undefined ? b.nodeId : nodeName(b.node),
          ),
        ),
    [network, tasks, nodeOf],
  );
  return (
    <Panel title={t('addresses')}>
      {nodeGroups.length === 0 ? <p className="text-muted">{t('noAddresses')}</p> : null}
      <div className="space-y-3">
        {nodeGroups.map(({ nodeId, node, tasks: nodeTasks }) => (
          <section key={nodeId}>
            <h3 className="flex items-center gap-3 font-medium">
              {node === undefined ? (
                nodeId
              ) : (
                <NodeLink name={nodeName(node)} id={node.id} className="py-0.5" />
              )}{' '}
              {node === undefined || node.status.state === 'ready' ? null : <NodeBadge node={node} />}{' '}
              <span className="ml-auto text-xs font-normal text-muted figures">
                {t('taskCount', { count: nodeTasks.length })}
              </span>
            </h3>
            <ul>
              {nodeTasks.slice(0, TASKS_MAX).map(({ task, addresses }) => (
                <li key={task.id} className="flex min-h-6 items-center justify-between gap-3">
                  <EntityLink href={taskHref(task)} className="truncate py-0.5 font-normal!">
                    {taskName(task, node)}
                  </EntityLink>
                  <code className="text-muted">{addresses.join(', ')}</code>
                </li>
              ))}
              {nodeTasks.length > TASKS_MAX ? (
                <li className="text-muted">+{nodeTasks.length - TASKS_MAX}</li>
              ) : null}
            </ul>
          </section>
        ))}
      </div>
    </Panel>
  );
}
