'use client';

import { useMemo } from 'react';
import { useTranslations } from 'use-intl';

import { ServiceLink } from '../../components/cluster/entity-links.tsx';
import { routes } from '../../navigation/routes.ts';
import { EntityLink } from '../../ui/layout/page.tsx';
import { DataTable, type Column } from '../../ui/table/data-table.tsx';
import type { Member } from './network-members.ts';

/** Table of a network's services with their aliases, VIPs and peers on other networks. */
export function MembersTable({ members }: { readonly members: readonly Member[] }) {
  const t = useTranslations('networks');
  const hasIpv6 = members.some(({ address }) => address?.includes(':') === true);
  const columns = useMemo<readonly Column<Member>[]>(
    () => [
      {
        key: 'service',
        header: t('service'),
        cell: ({ service }) => <ServiceLink name={service.spec.name} className="block truncate" />,
        sort: ({ service }) => service.spec.name,
      },
      {
        key: 'aliases',
        header: t('aliases'),
        width: '220px',
        hideBelow: 'md',
        cell: ({ aliases }) => <code>{aliases.join(', ')}</code>,
        sort: ({ aliases }) => aliases[0] ?? '',
      },
      {
        key: 'address',
        header: t('address'),
        width: hasIpv6 ? '340px' : '170px',
        cell: ({ address }) =>
          address === undefined ? (
            <span className="text-muted">{t('dnsRoundRobin')}</span>
          ) : (
            <code>{address}</code>
          ),
        sort: ({ address }) => address ?? '',
      },
      {
        key: 'beyond',
        header: t('otherNetworks'),
        width: '380px',
        hideBelow: 'lg',
        // Truncated to one line. The other network's page has the full list.
        cell: (member) =>
          member.otherNetworks.length === 0 ? (
            <span className="text-muted">–</span>
          ) : (
            <OtherNetworks member={member} />
          ),
        sort: ({ otherNetworks }) => otherNetworks.length,
      },
    ],
    [t, hasIpv6],
  );
  return (
    <DataTable
      label={t('members')}
      columns={columns}
      rows={members}
      rowKey={({ service }) => service.id}
      rowHref={({ service }) => routes.service({ name: service.spec.name })}
      initialSort="service"
      card={(member) => (
        <div className="space-y-0.5">
          <p className="flex items-baseline justify-between gap-3">
            <ServiceLink name={member.service.spec.name} className="truncate py-1" />
            <code className="text-muted">{member.address ?? ''}</code>
          </p>
          {member.aliases.length === 0 ? null : (
            <p className="text-xs wrap-anywhere text-muted">
              {t('aliases')} <code className="text-text">{member.aliases.join(', ')}</code>
            </p>
          )}
          <p className="text-xs">
            <OtherNetworks member={member} isExpanded />
          </p>
        </div>
      )}
    />
  );
}

interface OtherNetworksProps {
  readonly member: Member;
  readonly isExpanded?: boolean;
}

function OtherNetworks({ member: { otherNetworks }, isExpanded = false }: OtherNetworksProps) {
  return (
    <span className={isExpanded ? 'flex flex-wrap gap-x-3' : 'flex gap-3 overflow-hidden whitespace-nowrap'}>
      {otherNetworks.map(({ network, services }) => (
        <span key={network.id}>
          <EntityLink href={routes.network({ name: network.spec.name })} className="font-normal! text-muted">
            {network.spec.name}
          </EntityLink>
          : {services.map(({ spec }) => spec.name).join(', ')}
        </span>
      ))}
    </span>
  );
}
