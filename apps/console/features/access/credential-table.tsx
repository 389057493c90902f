'use client';

import { useMemo, type ReactNode } from 'react';
import { useFormatter, useTranslations } from 'use-intl';

import type { TokenView } from '@skep/contract';
import { shortName } from '@skep/model/project-names';

import { MutedTime } from '../../ui/format/quantity.tsx';
import { DataTable, RowCard, type Column } from '../../ui/table/data-table.tsx';
import { useRoleName } from '../session/use-projects.ts';

/** An API token or a client certificate. */
type Credential = Pick<TokenView, 'name' | 'role' | 'limit' | 'ownerName' | 'createdAtMs' | 'expiresAtMs'>;

/** Returns the project of a limited credential, and its stack. */
function limitText({ limit }: Credential): string | undefined {
  if (limit?.stack === undefined) {
    return limit?.project;
  }
  return `${limit.project} / ${shortName(limit.project, limit.stack)}`;
}

const roleOf = ({ role, limit }: Credential): string => limit?.role ?? role;

interface CredentialTableProps<T> {
  readonly label: string;
  readonly nameHeader: string;
  readonly rows: readonly T[];
  readonly actions: (credential: T) => ReactNode;
}

export function CredentialTable<T extends Credential & { readonly id: string }>({
  nameHeader,
  ...table
}: CredentialTableProps<T>) {
  const t = useTranslations('tokens');
  const format = useFormatter();
  const roleName = useRoleName();
  const card = (credential: T) => (
    <RowCard actions={table.actions(credential)}>
      <p className="text-base font-medium">{credential.name}</p>
      <p className="text-xs text-muted">
        {[roleName(roleOf(credential)), limitText(credential) ?? [], credential.ownerName].flat().join(' · ')}{' '}
        · {t('expiresOn', { date: format.dateTime(credential.expiresAtMs, { dateStyle: 'medium' }) })}
      </p>
    </RowCard>
  );
  const columns = useMemo<readonly Column<T>[]>(
    () => [
      {
        key: 'name',
        header: nameHeader,
        cell: (token) => <span className="font-medium">{token.name}</span>,
        sort: (token) => token.name,
      },
      {
        key: 'role',
        header: t('role'),
        width: '140px',
        cell: (token) => roleName(roleOf(token)),
        sort: roleOf,
      },
      {
        key: 'limit',
        header: t('limit'),
        width: '180px',
        cell: (token) => limitText(token) ?? '–',
        sort: (token) => limitText(token) ?? '',
      },
      {
        key: 'owner',
        header: t('owner'),
        width: '140px',
        cell: (token) => token.ownerName,
        sort: (token) => token.ownerName,
      },
      {
        key: 'created',
        header: t('created'),
        width: '140px',
        hideBelow: 'md',
        cell: (token) => <MutedTime atMs={token.createdAtMs} />,
        sort: (token) => token.createdAtMs,
      },
      {
        key: 'ends',
        header: t('expires'),
        width: '160px',
        cell: (token) => format.dateTime(token.expiresAtMs, { dateStyle: 'medium' }),
        sort: (token) => token.expiresAtMs,
      },
    ],
    [t, format, roleName, nameHeader],
  );
  return <DataTable {...table} columns={columns} rowKey={({ id }) => id} card={card} />;
}
