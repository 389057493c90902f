'use client';

import { useFormatter, useTranslations } from 'use-intl';

import type { RouteUsage } from '@skep/contract';

import type { DomainItem, Domains } from '../../api/use-domains.ts';
import { useRouteUsage } from '../../api/use-usage.ts';
import { Panel } from '../../ui/layout/panel.tsx';
import { Pending } from '../../ui/layout/states.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { DomainBadge } from './domain-badge.tsx';
import { DomainCertificate, DomainLink, ExpiryText, Targets } from './domain-cells.tsx';
import { trafficOf } from './traffic.ts';

interface ServiceDomainsProps {
  readonly serviceId: string;
  readonly query: Domains;
}

/** Panel with a service's routes: their domains and their traffic. */
export function ServiceDomains({ serviceId, query }: ServiceDomainsProps) {
  const t = useTranslations('domains');
  const usage = useRouteUsage(serviceId);
  const domains = query.data;
  const routeIds = [...new Set(domains?.map(({ routeId }) => routeId))].toSorted();
  return (
    <Panel title={t('title')} isFlush>
      {domains === undefined ? (
        <Pending query={query} errorTitle={t('failed')} rows={2} />
      ) : (
        <>
          <InlineProblem error={query.error} padding="px-4 pt-3" />
          {domains.length === 0 ? <p className="px-4 py-3 text-muted">{t('invalidLabels')}</p> : null}
          <ul className="divide-y divide-line/60">
            {routeIds.map((id) => (
              <RouteLine
                key={id}
                items={domains.filter(({ routeId }) => routeId === id)}
                usage={usage.of(id)?.usage}
              />
            ))}
          </ul>
        </>
      )}
    </Panel>
  );
}

interface RouteLineProps {
  readonly items: readonly DomainItem[];
  readonly usage: RouteUsage['usage'];
}

function RouteLine({ items, usage }: RouteLineProps) {
  const t = useTranslations('domains');
  const format = useFormatter();
  const isPassthrough = items[0]?.route.protocol === 'passthrough';
  return (
    <li className="grid items-start gap-x-6 gap-y-2 px-4 py-2.5 lg:grid-cols-[minmax(0,1fr)_29rem]">
      <div className="min-w-0 space-y-2">
        {items.map((item) => (
          <div key={item.domain}>
            <div className="flex flex-wrap items-center gap-x-3">
              <DomainLink item={item} />
              <DomainBadge item={item} />
            </div>
            <p className="flex flex-wrap items-center gap-x-4 text-xs text-muted">
              <span>
                <Targets item={item} />
              </span>
              <span className="inline-flex flex-wrap items-center gap-x-2">
                {t('certificate')}
                <DomainCertificate item={item} />
                <ExpiryText atMs={item.certificate?.notAfterMs} />
              </span>
            </p>
          </div>
        ))}
      </div>
      <dl className="grid grid-cols-2 gap-x-3 gap-y-1 sm:grid-cols-4">
        {trafficOf(usage, isPassthrough).map(({ key, value, digits }) => (
          <div key={key}>
            <dt className="text-xs text-muted">{t(`traffic.${key}`)}</dt>
            <dd className="font-medium figures">
              {value === undefined ? (
                <span className="font-normal text-muted">{t('noData')}</span>
              ) : (
                <span className={key === 'serverErrors' && value > 0 ? 'text-bad' : undefined}>
                  {format.number(value, digits)}
                  <span className="font-normal text-muted">{key.startsWith('latency') ? ' ms' : '/s'}</span>
                </span>
              )}
            </dd>
          </div>
        ))}
      </dl>
    </li>
  );
}
