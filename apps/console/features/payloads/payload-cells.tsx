'use client';

import { useMemo, type ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import { ServiceLink } from '../../components/cluster/entity-links.tsx';
import { stackOf, type ConfigRow, type ServiceRow } from '../../live/rows.ts';
import { MutedTime, RelTime } from '../../ui/format/quantity.tsx';
import type { Column } from '../../ui/table/data-table.tsx';
import { allUsers, type Payload, type PayloadKind, type VersionedPayload } from './versions.ts';

export function usePayloadColumns(
  kind: PayloadKind,
  onRead: (config: ConfigRow) => void,
): readonly Column<VersionedPayload>[] {
  const t = useTranslations('payloads');
  return useMemo(
    () => [
      {
        key: 'name',
        header: t('name'),
        cell: ({ payload }) => <PayloadName kind={kind} payload={payload} onRead={onRead} />,
        sort: ({ payload }) => payload.spec.name,
      },
      {
        key: 'users',
        header: t('usedBy'),
        width: '360px',
        hideBelow: 'md',
        cell: (versioned) => <UsersCell users={allUsers(versioned)} />,
        sort: (versioned) => allUsers(versioned).length,
      },
      {
        key: 'versions',
        header: t('versions'),
        width: '90px',
        align: 'end',
        hideBelow: 'md',
        cell: ({ former }) => <span className="text-muted figures">{former.length + 1}</span>,
        sort: ({ former }) => former.length,
      },
      {
        key: 'stack',
        header: t('stack'),
        width: '130px',
        hideBelow: 'lg',
        cell: ({ payload }) => stackOf(payload.spec.labels) ?? '',
        sort: ({ payload }) => stackOf(payload.spec.labels) ?? '',
      },
      {
        key: 'created',
        header: t('created'),
        width: '130px',
        cell: ({ payload }) => <MutedTime atMs={payload.createdAtMs} />,
        sort: ({ payload }) => payload.createdAtMs,
      },
    ],
    [t, kind, onRead],
  );
}

interface PayloadNameProps {
  readonly kind: PayloadKind;
  readonly payload: Payload;
  readonly onRead: (config: ConfigRow) => void;
}

/** Shows the name. A config's name is a button that opens its content. */
function PayloadName({ kind, payload, onRead }: PayloadNameProps) {
  return kind === 'config' ? (
    <button
      type="button"
      className="rounded-sm text-left font-medium underline-offset-2 hover:text-accent hover:underline"
      onClick={() => {
        onRead(payload);
      }}
    >
      {payload.spec.name}
    </button>
  ) : (
    <span className="font-medium">{payload.spec.name}</span>
  );
}

interface PayloadCardProps extends Omit<PayloadNameProps, 'payload'> {
  readonly versioned: VersionedPayload;
  readonly children: ReactNode;
}

/** Card that replaces the table row on a phone. */
export function PayloadCard({ kind, versioned, onRead, children }: PayloadCardProps) {
  const t = useTranslations('payloads');
  const { payload } = versioned;
  return (
    <div className="space-y-0.5">
      <p className="text-base break-all">
        <PayloadName kind={kind} payload={payload} onRead={onRead} />
      </p>
      <p className="flex justify-between text-xs text-muted">
        {t('usedCount', { count: allUsers(versioned).length })}
        <RelTime atMs={payload.createdAtMs} />
      </p>
      <div className="flex flex-wrap gap-2 pt-1">{children}</div>
    </div>
  );
}

function UsersCell({ users }: { readonly users: readonly ServiceRow[] }) {
  const t = useTranslations('payloads');
  return (
    <span className="flex gap-2 overflow-hidden whitespace-nowrap">
      {users.length === 0 ? <span className="text-muted">{t('unused')}</span> : null}
      {users.slice(0, 4).map((service) => (
        <ServiceLink key={service.id} name={service.spec.name} className="font-normal!" />
      ))}
      {users.length > 4 ? <span className="text-muted">+{users.length - 4}</span> : null}
    </span>
  );
}
