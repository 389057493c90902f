'use client';

import { Plus } from 'lucide-react';
import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { ResponseOf } from '@skep/contract';

import { call } from '../../api/call.ts';
import { useQuery } from '../../api/use-request.ts';
import { SectionPage } from '../../navigation/section-page.tsx';
import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { Button, RemoveButton } from '../../ui/controls/button.tsx';
import { useConfirmation } from '../../ui/dialogs/use-confirmation.tsx';
import { Empty, QueryFrame } from '../../ui/layout/states.tsx';
import { useBlocked } from '../session/blocked.ts';
import { CredentialTable } from './credential-table.tsx';
import { curlCommand } from './curl.ts';

const CreateToken = lazyDialog(async () => (await import('./create-token.tsx')).CreateToken);

type Token = ResponseOf<'listTokens'>['items'][number];

export function TokensScreen() {
  const t = useTranslations('tokens');
  const query = useQuery('tokens', (signal) => call('listTokens', { signal }));
  const blocked = useBlocked('token.own');
  const [isCreating, setCreating] = useState(false);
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
        <CredentialTable label={t('title')} nameHeader={t('name')} rows={tokens} actions={rowActions} />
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
