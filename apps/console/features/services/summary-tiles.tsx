'use client';

import type { ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import type { ServiceSummary } from '@skep/reasons';

import { routeLabelsOf, type Domains } from '../../api/use-domains.ts';
import { consoleHosts } from '../../components/cluster/port-links.ts';
import { OnDemand } from '../../components/cluster/service-cells.tsx';
import { useNodeOf } from '../../live/live.tsx';
import { isAsleep, type ServiceRow } from '../../live/rows.ts';
import { EntityLink } from '../../ui/layout/page.tsx';
import { SlotBar } from '../../ui/status/slot-bar.tsx';
import { AddressLink } from '../domains/address-cell.tsx';
import { addressesOf } from '../domains/addresses.ts';
import { DomainBadge } from '../domains/domain-badge.tsx';

const ADDRESSES_MAX = 3;

type Services = readonly { readonly service: ServiceRow; readonly summary: ServiceSummary }[];

/** The row of four tiles at the top of a service or a stack. */
export function Tiles({ children }: { readonly children: ReactNode }) {
  return (
    <dl className="grid gap-px overflow-hidden rounded-md border border-line bg-line sm:grid-cols-2 lg:grid-cols-[3fr_3fr_4fr_2fr]">
      {children}
    </dl>
  );
}

export function Tile({ name, children }: { readonly name: string; readonly children: ReactNode }) {
  return (
    <div className="min-w-0 bg-surface px-4 py-2.5">
      <dt className="mb-0.5 text-xs">{name}</dt>
      <dd className="leading-6">{children}</dd>
    </div>
  );
}

/** Shows that a value is loading, or that its request failed. */
export function Missing({ hasFailed }: { readonly hasFailed: boolean }) {
  const t = useTranslations();
  return <p className="text-muted">{t(hasFailed ? 'service.summary.unavailable' : 'common.loading')}</p>;
}

/** Shows the healthy and the desired tasks of an application. */
export function ApplicationTasks({ services }: { readonly services: Services }) {
  const t = useTranslations('services');
  const summaries = services.map(({ summary }) => summary);
  const healthy = summaries.reduce((sum, each) => sum + each.healthy, 0);
  const desired = summaries.reduce((sum, each) => sum + each.desired, 0);
  return desired === 0 && services.some(({ service }) => isAsleep(service)) ? (
    <OnDemand />
  ) : (
    <span className="flex items-center gap-2">
      <span aria-hidden="true" className="min-w-10 shrink-0 figures">
        {healthy}
        <span className="text-muted">/{desired}</span>
      </span>
      <SlotBar
        slots={summaries.flatMap(({ bar }) => bar)}
        label={t('tasksOf', { healthy, desired })}
        className="min-w-0 flex-1"
      />
    </span>
  );
}

interface AddressTileProps {
  readonly services: Services;
  readonly domains: Domains;
  /** The tab on which a user adds a domain. */
  readonly domainsHref: string;
}

/** Shows the addresses of an application. */
export function AddressTile({ services, domains, domainsHref }: AddressTileProps) {
  const t = useTranslations('service.summary');
  const s = useTranslations('services');
  const nodeOf = useNodeOf();
  // A port in host mode is on the node of a task, which is known only for a single service.
  const slots = services.length === 1 ? (services[0]?.summary.slots ?? []) : [];
  const task = nodeOf(slots.find(({ serving }) => serving !== undefined)?.serving?.nodeId ?? '')?.status.addr;
  const rows = services.map(({ service }) => service);
  const addresses = addressesOf(rows, domains.data ?? [], consoleHosts(task));
  const isPending = domains.data === undefined && rows.some((row) => routeLabelsOf(row).length > 0);
  const more = addresses.length - ADDRESSES_MAX;
  return (
    <Tile name={s('address')}>
      {isPending ? <Missing hasFailed={domains.error !== undefined} /> : null}
      {addresses.length === 0 && !isPending ? <p>{t('internal')}</p> : null}
      {addresses.slice(0, ADDRESSES_MAX).map((address, at) => (
        <p key={`${address.text} ${String(at)}`} className="flex items-center gap-2 first:text-md">
          <AddressLink address={address} />
          <span className="shrink-0 text-xs text-muted figures">
            {address.domain === undefined ? (
              `→ ${address.target ?? ''}`
            ) : (
              <DomainBadge item={address.domain} isHiddenIfHealthy />
            )}
          </span>
        </p>
      ))}
      {more > 0 ? <p className="text-xs text-muted">{t('more', { count: more })}</p> : null}
      {isPending || addresses.some(({ domain }) => domain !== undefined) ? null : (
        <EntityLink href={domainsHref} className="inline-block text-xs leading-6 font-normal! text-muted">
          {t('addDomain')}
        </EntityLink>
      )}
    </Tile>
  );
}
