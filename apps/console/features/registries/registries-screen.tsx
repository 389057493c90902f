'use client';

import { KeyRound, Pencil, Plus } from 'lucide-react';
import { useMemo, useState } from 'react';
import { useTranslations } from 'use-intl';

import type { RegistryLoginView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { useQuery } from '../../api/use-request.ts';
import { ServiceLink } from '../../components/cluster/entity-links.tsx';
import { useRows } from '../../live/live.tsx';
import type { ServiceRow } from '../../live/rows.ts';
import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { useQueryState } from '../../ui/browser/query-state.ts';
import { Button, IconButton, RemoveButton } from '../../ui/controls/button.tsx';
import { useConfirmation } from '../../ui/dialogs/use-confirmation.tsx';
import { MutedTime } from '../../ui/format/quantity.tsx';
import { Page } from '../../ui/layout/page.tsx';
import { Empty, QueryFrame } from '../../ui/layout/states.tsx';
import { DataTable, RowCard, type Column } from '../../ui/table/data-table.tsx';
import { useBlocked } from '../session/blocked.ts';
import { formatScope } from './registry-scope.ts';

const CredentialsDialog = lazyDialog(
  async () => (await import('./credentials-dialog.tsx')).CredentialsDialog,
);

interface CredentialsItem {
  readonly login: RegistryLoginView;
  /** The service that the credentials belong to. Undefined for cluster-wide credentials. */
  readonly service: ServiceRow | undefined;
}

export function RegistriesScreen() {
  const t = useTranslations('registries');
  const query = useQuery('logins', (signal) => call('listRegistryLogins', { signal }));
  const services = useRows('services');
  const blocked = useBlocked('cluster.write');
  // A task whose pull failed authentication links here with its registry.
  const [requestedRegistry, setRequestedRegistry] = useQueryState('login');
  const [isAdding, setAdding] = useState(false);
  const [editing, setEditing] = useState<RegistryLoginView>();
  const items = useMemo<readonly CredentialsItem[]>(
    () =>
      (query.data?.items ?? [])
        .map((login) => ({ login, service: services.find(({ id }) => id === login.serviceId) }))
        .toSorted(
          (a, b) =>
            Number(a.login.serviceId !== undefined) - Number(b.login.serviceId !== undefined) ||
            formatScope(a.login).localeCompare(formatScope(b.login)),
        ),
    [query.data, services],
  );
  const columns = useColumns();
  const isOpen = blocked === undefined && (isAdding || requestedRegistry !== '' || editing !== undefined);
  const close = () => {
    setAdding(false);
    setEditing(undefined);
    setRequestedRegistry('');
  };
  const removal = useConfirmation((target: RegistryLoginView) => ({
    title: t('removeTitle', { scope: formatScope(target) }),
    text: t('removeText'),
    command: `swarm registry logout ${formatScope(target)}`,
    act: async () => {
      await call('removeRegistryLogin', { params: { login: target.id } });
      query.reload();
    },
  }));
  const rowActions = ({ login }: CredentialsItem) => (
    <>
      {login.serviceId === undefined ? (
        <IconButton
          label={t('editOf', { scope: formatScope(login) })}
          blocked={blocked}
          onClick={() => setEditing(login)}
        >
          <Pencil size={14} />
        </IconButton>
      ) : null}
      <RemoveButton
        label={t('removeOf', { scope: formatScope(login) })}
        blocked={blocked}
        onClick={() => removal.open(login)}
      />
    </>
  );
  return (
    <Page
      title={t('title')}
      actions={
        <Button tone="primary" icon={<Plus size={16} />} blocked={blocked} onClick={() => setAdding(true)}>
          {t('add')}
        </Button>
      }
    >
      <QueryFrame
        query={query}
        errorTitle={t('failed')}
        rows={4}
        isEmpty={items.length === 0}
        empty={
          <Empty title={t('empty')} command="swarm registry login --username ada registry.example.com">
            {t('emptyText')}
          </Empty>
        }
      >
        <p className="px-4 py-3 text-muted sm:px-6">{t('text')}</p>
        <DataTable
          label={t('title')}
          columns={columns}
          rows={items}
          rowKey={({ login }) => login.id}
          actions={rowActions}
          card={(item) => (
            <RowCard actions={rowActions(item)}>
              <p className="mono font-medium break-all">{formatScope(item.login)}</p>
              <p className="text-xs text-muted">
                <Account login={item.login} />
              </p>
              <p className="text-xs text-muted">
                <Users item={item} />
              </p>
            </RowCard>
          )}
        />
      </QueryFrame>
      {isOpen ? (
        <CredentialsDialog
          scope={editing === undefined ? requestedRegistry : formatScope(editing)}
          editing={editing}
          onClose={close}
          onSaved={query.reload}
        />
      ) : null}
      {removal.dialog}
    </Page>
  );
}

function Account({ login }: { readonly login: RegistryLoginView }) {
  const t = useTranslations('registries');
  if (login.helper !== undefined) {
    return (
      <span className="inline-flex items-center gap-1.5">
        <KeyRound size={13} strokeWidth={1.75} aria-hidden="true" className="text-muted" />
        <code>docker-credential-{login.helper}</code>
      </span>
    );
  }
  return login.username ?? <span className="text-muted">{t('token')}</span>;
}

function Users({ item: { login, service } }: { readonly item: CredentialsItem }) {
  const t = useTranslations('registries');
  if (login.serviceId === undefined) {
    const { projects = [] } = login;
    return projects.includes('*')
      ? t('allServices')
      : t('ofProjects', { projects: [...new Set(['default', ...projects])].join(', ') });
  }
  return service === undefined ? (
    <code>{login.serviceId.slice(0, 12)}</code>
  ) : (
    <ServiceLink name={service.spec.name} className="font-normal!" />
  );
}

function useColumns(): readonly Column<CredentialsItem>[] {
  const t = useTranslations('registries');
  return useMemo(
    () => [
      {
        key: 'registry',
        header: t('registry'),
        cell: ({ login }) => (
          <span className="mono font-medium">
            {login.registry}
            {login.repositories === undefined ? null : (
              <span className="text-muted">/{login.repositories}</span>
            )}
          </span>
        ),
        sort: ({ login }) => formatScope(login),
      },
      {
        key: 'account',
        header: t('account'),
        width: '300px',
        cell: ({ login }) => <Account login={login} />,
        sort: ({ login }) => login.username ?? login.helper ?? '',
      },
      {
        key: 'users',
        header: t('users'),
        width: '200px',
        cell: (item) => <Users item={item} />,
        sort: ({ service }) => service?.spec.name ?? '',
      },
      {
        key: 'set',
        header: t('updated'),
        width: '130px',
        hideBelow: 'md',
        cell: ({ login }) => <MutedTime atMs={login.createdAtMs} />,
        sort: ({ login }) => login.createdAtMs,
      },
    ],
    [t],
  );
}
