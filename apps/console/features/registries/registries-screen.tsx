'use client';

import { KeyRound, Pencil, Plus, Trash2 } from 'lucide-react';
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
import { Button, IconButton } from '../../ui/controls/button.tsx';
import { RelTime } from '../../ui/format/quantity.tsx';
import { EntityLink } from '../../ui/layout/page.tsx';
import { Empty, ErrorState, Loading } from '../../ui/layout/screens.tsx';
import { toProblem } from '../../ui/status/problem.tsx';
import { DataTable, type Column } from '../../ui/table/data-table.tsx';
import { useBlocked } from '../session/blocked.ts';
import { placeTitle } from './registry-place.ts';

const ConfirmRemoval = lazy(() =>
  import('../../ui/dialogs/confirm-removal.tsx').then((module) => ({ default: module.ConfirmRemoval })),
);
const LoginDialog = lazy(() =>
  import('./login-dialog.tsx').then((module) => ({ default: module.LoginDialog })),
);

interface Line {
  readonly login: RegistryLoginView;
  /** Whose login it is; undefined for those of the whole cluster. */
  readonly service: ServiceRow | undefined;
}

/** Who the cluster is to private registries. */
export function RegistriesScreen() {
  const t = useTranslations('registries');
  const asked = useAsk('logins', (signal) => call('listRegistryLogins', { signal }));
  const services = useRows('services');
  const blocked = useBlocked('cluster.write');
  // A task whose image needs a login leads here with its registry.
  const [wanted, setWanted] = useQueryState('login');
  const [isAdding, setAdding] = useState(false);
  const [changing, setChanging] = useState<RegistryLoginView>();
  const [removing, setRemoving] = useState<RegistryLoginView>();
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
      <IconButton
        label={t('removeOf', { place: placeTitle(login) })}
        blocked={blocked}
        onClick={() => setRemoving(login)}
      >
        <Trash2 size={14} />
      </IconButton>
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
      {asked.error !== undefined && asked.data === undefined ? (
        <ErrorState title={t('failed')} problem={toProblem(asked.error)} onRetry={asked.reload} />
      ) : null}
      {asked.data === undefined && asked.error === undefined ? <Loading rows={4} /> : null}
      {asked.data !== undefined && lines.length === 0 ? (
        <Empty title={t('empty')} command="swarm registry login --username ada registry.example.com">
          {t('emptyText')}
        </Empty>
      ) : null}
      {lines.length > 0 ? (
        <>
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
        </>
      ) : null}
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
        {removing === undefined ? null : (
          <ConfirmRemoval
            title={t('removeTitle', { place: placeTitle(removing) })}
            text={t('removeText')}
            command={`swarm registry logout ${placeTitle(removing)}`}
            onClose={() => setRemoving(undefined)}
            act={async () => {
              await call('removeRegistryLogin', { params: { login: removing.id } });
              asked.reload();
            }}
          />
        )}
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
        cell: ({ login }) => (
          <span className="text-muted">
            <RelTime atMs={login.createdAtMs} />
          </span>
        ),
        sort: ({ login }) => login.createdAtMs,
      },
    ],
    [t],
  );
}
