'use client';

import { Plus } from 'lucide-react';
import { useMemo, useState } from 'react';
import { useFormatter, useTranslations } from 'use-intl';

import type { ResponseOf } from '@skep/contract';

import { call } from '../../api/call.ts';
import { useQuery } from '../../api/use-request.ts';
import { SectionPage } from '../../navigation/section-page.tsx';
import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { Button, RemoveButton } from '../../ui/controls/button.tsx';
import { useConfirmation } from '../../ui/dialogs/use-confirmation.tsx';
import { MutedTime } from '../../ui/format/quantity.tsx';
import { Empty, QueryFrame } from '../../ui/layout/states.tsx';
import { DataTable, type Column } from '../../ui/table/data-table.tsx';
import { useBlocked } from '../session/blocked.ts';
import { curlCommand } from './curl.ts';

const CreateToken = lazyDialog(async () => (await import('./create-token.tsx')).CreateToken);

type Token = ResponseOf<'listTokens'>['items'][number];

export function TokensScreen() {
  const t = useTranslations('tokens');
  const shell = useTranslations('shell');
  const query = useQuery('tokens', (signal) => call('listTokens', { signal }));
  const blocked = useBlocked('token.own');
  const [isCreating, setCreating] = useState(false);
  const columns = useColumns();
  const tokens = query.data?.items ?? [];
  const removal = useConfirmation((target: Token) => ({
    title: t('removeTitle', { name: target.name }),
    text: t('removeText'),
    command: curlCommand(window.location.origin, `/tokens/${target.id}`, [
      '-X DELETE',
      '-H "Authorization: Bearer $TOKEN"',
    ]),
    act: async () => {
      await call('removeToken', { params: { token: target.id } });
      query.reload();
    },
  }));
  const rowActions = (token: Token) => (
    <RemoveButton
      label={t('removeOf', { name: token.name })}
      blocked={blocked}
      onClick={() => removal.open(token)}
    />
  );
  return (
    <SectionPage
      page="tokens"
      actions={
        <Button tone="primary" icon={<Plus size={16} />} blocked={blocked} onClick={() => setCreating(true)}>
          {t('create')}
        </Button>
      }
    >
      <QueryFrame
        query={query}
        errorTitle={t('failed')}
        rows={4}
        isEmpty={tokens.length === 0}
        empty={
          <Empty
            title={t('empty')}
            command={curlCommand(window.location.origin, '/services', ['-H "Authorization: Bearer $TOKEN"'])}
          >
            {t('emptyText')}
          </Empty>
        }
      >
        <DataTable
          label={t('title')}
          columns={columns}
          rows={tokens}
          rowKey={(token) => token.id}
          actions={rowActions}
          card={(token) => (
            <div className="flex items-center gap-2">
              <div className="min-w-0 flex-1">
                <p className="text-base font-medium">{token.name}</p>
                <p className="text-xs text-muted">
                  {shell(`roles.${token.role}`)} · {token.ownerName}
                </p>
              </div>
              {rowActions(token)}
            </div>
          )}
        />
      </QueryFrame>
      {isCreating ? (
        <CreateToken
          onClose={() => {
            setCreating(false);
            query.reload();
          }}
        />
      ) : null}
      {removal.dialog}
    </SectionPage>
  );
}

function useColumns(): readonly Column<Token>[] {
  const t = useTranslations('tokens');
  const format = useFormatter();
  const shell = useTranslations('shell');
  return useMemo(
    () => [
      {
        key: 'name',
        header: t('name'),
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
    [t, format, shell],
  );
}
