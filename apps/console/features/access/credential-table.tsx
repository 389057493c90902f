'use client';

import { useMemo, type ReactNode } from 'react';
import { useFormatter, useTranslations } from 'use-intl';

import type { TokenView } from '@skep/contract';

import { MutedTime } from '../../ui/format/quantity.tsx';
import type { Column } from '../../ui/table/data-table.tsx';

/** An API token or a client certificate. */
type Credential = Pick<TokenView, 'name' | 'role' | 'ownerName' | 'createdAtMs' | 'expiresAtMs'>;

/** The row of a credential on a narrow screen. `children` are its actions. */
export function CredentialCard({
  credential,
  children,
}: {
  readonly credential: Credential;
  readonly children: ReactNode;
}) {
  const t = useTranslations('tokens');
  const format = useFormatter();
  const shell = useTranslations('shell');
  return (
    <div className="flex items-center gap-2">
      <div className="min-w-0 flex-1">
        <p className="text-base font-medium">{credential.name}</p>
        <p className="text-xs text-muted">
          {shell(`roles.${credential.role}`)} · {credential.ownerName} ·{' '}
          {t('expiresOn', { date: format.dateTime(credential.expiresAtMs, { dateStyle: 'medium' }) })}
        </p>
      </div>
      {children}
    </div>
  );
}

export function useCredentialColumns<T extends Credential>(nameHeader: string): readonly Column<T>[] {
  const t = useTranslations('tokens');
  const format = useFormatter();
  const shell = useTranslations('shell');
  return useMemo(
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
        cell: (token) => shell(`roles.${token.role}`),
        sort: (token) => token.role,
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
    [t, format, shell, nameHeader],
  );
}
