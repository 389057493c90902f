'use client';

import { KeyRound, Pencil, Plus } from 'lucide-react';
import { Suspense, lazy, useMemo, useState } from 'react';
import { useTranslations } from 'use-intl';

import type { RegistryLoginView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { useAsk } from '../../api/use-call.ts';
import { useRows } from '../../live/live.tsx';
import type { ServiceRow } from '../../live/rows.ts';
import { routes } from '../../navigation/routes.ts';
import { SectionPage } from '../../navigation/section-page.tsx';
import { useQueryState } from '../../ui/browser/query-state.ts';
import { Button, IconButton, RemoveButton } from '../../ui/controls/button.tsx';
import { useConfirmation } from '../../ui/dialogs/use-confirmation.tsx';
import { MutedTime } from '../../ui/format/quantity.tsx';
import { EntityLink } from '../../ui/layout/page.tsx';
import { Empty, QueryFrame } from '../../ui/layout/states.tsx';
import { DataTable, type Column } from '../../ui/table/data-table.tsx';
import { useBlocked } from '../session/blocked.ts';
import { placeTitle } from './registry-place.ts';

const LoginDialog = lazy(() =>
  import('./login-dialog.tsx').then((module) => ({ default: module.LoginDialog })),
);

interface Line {
  readonly login: RegistryLoginView;
  /** The service that the credentials belong to. Undefined for cluster-wide credentials. */
  readonly service: ServiceRow | undefined;
}

/** Page that lists the credentials for private registries. */
export function RegistriesScreen() {
  const t = useTranslations('registries');
  const asked = useAsk('logins', (signal) => call('listRegistryLogins', { signal }));
  const services = useRows('services');
  const blocked = useBlocked('cluster.write');
  // A task whose pull failed authentication links here with its registry.
  const [wanted, setWanted] = useQueryState('login');
  const [isAdding, setAdding] = useState(false);
  const [changing, setChanging] = useState<RegistryLoginView>();
  const lines = useMemo<readonly Line[]>(
    () =>
      (asked.data?.items ?? [])
        .map((login) => ({ login, service: services.find(({ id }) => id === login.serviceId) }))
        .toSorted(
          (a, b) =>
            Number(a.login.serviceId !== undefined) - Number(b.login.serviceId !== undefined) ||
            placeTitle(a.login).localeCompare(placeTitle(b.login)),
        ),
    [asked.data, services],
  );
  const columns = useColumns();
  const isOpen = blocked === undefined && (isAdding || wanted !== '' || changing !== undefined);
  const close = () => {
    setAdding(false);
    setChanging(undefined);
    setWanted('');
  };
  const removal = useConfirmation((target: RegistryLoginView) => ({
    title: t('removeTitle', { place: placeTitle(target) }),
    text: t('removeText'),
    command: `swarm registry logout ${placeTitle(target)}`,
    act: async () => {
      await call('removeRegistryLogin', { params: { login: target.id } });
      asked.reload();
    },
  }));
  const verbs = ({ login }: Line) => (
    <>
      {login.serviceId === undefined ? (
        <IconButton
          label={t('changeOf', { place: placeTitle(login) })}
          blocked={blocked}
          onClick={() => setChanging(login)}
        >
          <Pencil size={14} />
        </IconButton>
      ) : null}
      <RemoveButton
        label={t('removeOf', { place: placeTitle(login) })}
        blocked={blocked}
        onClick={() => removal.open(login)}
      />
    </>
  );
  return (
    <SectionPage
      page="registries"
      actions={
        <Button tone="primary" icon={<Plus size={16} />} blocked={blocked} onClick={() => setAdding(true)}>
          {t('add')}
        </Button>
      }
    >
      <QueryFrame
        query={asked}
        errorTitle={t('failed')}
        rows={4}
        isEmpty={lines.length === 0}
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
          rows={lines}
          rowKey={({ login }) => login.id}
          verbs={verbs}
          card={(line) => (
            <div className="flex items-center gap-2">
              <div className="min-w-0 flex-1">
                <p className="mono font-medium break-all">{placeTitle(line.login)}</p>
                <p className="text-xs text-muted">
                  <Account login={line.login} />
                </p>
                <p className="text-xs text-muted">
                  <Users line={line} />
                </p>
              </div>
              {verbs(line)}
            </div>
          )}
        />
      </QueryFrame>
      <Suspense>
        {isOpen ? (
          <LoginDialog
            place={changing === undefined ? wanted : placeTitle(changing)}
            isPlaceFixed={changing !== undefined}
            username={changing?.username ?? ''}
            helper={changing?.helper ?? ''}
            onClose={close}
            onSaved={() => {
              close();
              asked.reload();
            }}
          />
        ) : null}
        {removal.dialog}
      </Suspense>
    </SectionPage>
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

function Users({ line: { login, service } }: { readonly line: Line }) {
  const t = useTranslations('registries');
  if (login.serviceId === undefined) {
    return t('allServices');
  }
  return service === undefined ? (
    <code>{login.serviceId.slice(0, 12)}</code>
  ) : (
    <EntityLink href={routes.service({ name: service.spec.name })} className="font-normal!">
      {service.spec.name}
    </EntityLink>
  );
}

function useColumns(): readonly Column<Line>[] {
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
        sort: ({ login }) => placeTitle(login),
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
        cell: (line) => <Users line={line} />,
        sort: ({ service }) => service?.spec.name ?? '',
      },
      {
        key: 'set',
        header: t('set'),
        width: '130px',
        hideBelow: 'md',
        cell: ({ login }) => <MutedTime atMs={login.createdAtMs} />,
        sort: ({ login }) => login.createdAtMs,
      },
    ],
    [t],
  );
}
