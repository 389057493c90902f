'use client';

import { Plus } from 'lucide-react';
import { useMemo, useState, type ReactNode } from 'react';
import { useLocale, useTranslations } from 'use-intl';

import type { UserView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { useMutation, useQuery } from '../../api/use-request.ts';
import { SectionPage } from '../../navigation/section-page.tsx';
import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { MutedTime, RelTime } from '../../ui/format/quantity.tsx';
import { Empty, QueryFrame } from '../../ui/layout/states.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { StateBadge } from '../../ui/status/state-badge.tsx';
import { DataTable, type Column } from '../../ui/table/data-table.tsx';
import { Allowed } from '../session/allowed.tsx';
import { useBlocked, useForbidden } from '../session/blocked.ts';
import { useMe } from '../session/session.tsx';
import { UserMenu, type UserAction } from './user-menu.tsx';
import { clusterRoleOf, isLastAdministrator, userState } from './users.ts';

const CreateUser = lazyDialog(async () => (await import('./create-user.tsx')).CreateUser);
const UserDialog = lazyDialog(async () => (await import('./user-dialog.tsx')).UserDialog);

interface OpenDialog {
  readonly verb: Exclude<UserAction, 'enable'>;
  readonly user: UserView;
}

export function UsersScreen() {
  const t = useTranslations('access');
  const forbidden = useForbidden('user.read');
  const blocked = useBlocked('user.write');
  const query = useQuery(forbidden === undefined ? 'users' : undefined, (signal) =>
    call('listUsers', { signal }),
  );
  const [isCreating, setCreating] = useState(false);
  const [dialog, setDialog] = useState<OpenDialog>();
  const enableMutation = useMutation(async (user: UserView) => {
    await call('patchUser', { params: { user: user.id }, body: { disabled: false } });
    query.reload();
  });
  const users = query.data?.items ?? [];
  const columns = useColumns();
  const menu = (user: UserView) => (
    <UserMenu
      user={user}
      isLast={isLastAdministrator(user, users)}
      onChoose={(verb) => {
        if (verb === 'enable') {
          void enableMutation.run(user);
        } else {
          setDialog({ verb, user });
        }
      }}
    />
  );
  return (
    <SectionPage
      page="users"
      actions={
        <Button tone="primary" icon={<Plus size={16} />} blocked={blocked} onClick={() => setCreating(true)}>
          {t('create')}
        </Button>
      }
    >
      <Allowed title={t('forbidden')} forbidden={forbidden}>
        <QueryFrame
          query={query}
          errorTitle={t('failed')}
          rows={4}
          isEmpty={users.length === 0}
          empty={
            <Empty title={t('empty')} command="swarm user create --role deployer ada">
              {t('emptyText')}
            </Empty>
          }
        >
          <InlineProblem error={enableMutation.error} padding="p-4 sm:px-6" />

          <DataTable
            label={t('parts.users')}
            columns={columns}
            rows={users}
            rowKey={({ id }) => id}
            initialSort="name"
            isDim={({ disabled }) => disabled === true}
            actions={menu}
            card={(user) => <UserCard user={user} menu={menu(user)} />}
          />
        </QueryFrame>
      </Allowed>
      {isCreating ? (
        <CreateUser
          onClose={() => {
            setCreating(false);
            query.reload();
          }}
        />
      ) : null}
      {dialog === undefined ? null : (
        <UserDialog
          {...dialog}
          onClose={() => {
            setDialog(undefined);
            query.reload();
          }}
        />
      )}
    </SectionPage>
  );
}

function UserName({ user }: { readonly user: UserView }) {
  const t = useTranslations('access');
  const me = useMe();
  return (
    <span className="font-medium">
      {user.name}
      {user.sso === undefined ? null : <span className="font-normal text-muted"> · SSO</span>}
      {me?.userId === user.id ? <span className="font-normal text-muted"> {t('you')}</span> : null}
    </span>
  );
}

function SecondFactors({ user }: { readonly user: UserView }) {
  const t = useTranslations('secondFactor');
  if (user.sso !== undefined) {
    return <span className="text-muted">{t('provider')}</span>;
  }
  const types = (['passkey', 'totp'] as const).filter((type) => user.secondFactors?.includes(type) === true);
  return types.length === 0 ? (
    <span className="text-muted">{user.mustEnroll === true ? t('mustEnroll') : t('none')}</span>
  ) : (
    types.map((type) => t(`types.${type}`)).join(', ')
  );
}

function UserCard({ user, menu }: { readonly user: UserView; readonly menu: ReactNode }) {
  const t = useTranslations('access');
  const shell = useTranslations('shell');
  return (
    <div className="flex items-center gap-2">
      <div className="min-w-0 flex-1">
        <p className="flex flex-wrap items-baseline gap-x-3 text-base">
          <UserName user={user} />
          <StateBadge state={userState(user)} />
        </p>
        <p className="text-xs text-muted">
          {shell(`roles.${clusterRoleOf(user)}`)} ·{' '}
          {t('openSessions', { count: (user.sessions ?? 0) + (user.logins ?? 0) })}
          {user.signedInAtMs === undefined ? null : (
            <>
              {' · '}
              <RelTime atMs={user.signedInAtMs} />
            </>
          )}
        </p>
      </div>
      {menu}
    </div>
  );
}

/** Returns a function that names a language in the current locale: `French`, `français`. */
function useLanguageName(): (locale: string) => string {
  const uiLocale = useLocale();
  return useMemo(() => {
    const names = new Intl.DisplayNames([uiLocale], { type: 'language' });
    return (locale) => {
      try {
        return names.of(locale) ?? locale;
      } catch {
        // The API accepts any short string as a locale.
        return locale;
      }
    };
  }, [uiLocale]);
}

function useColumns(): readonly Column<UserView>[] {
  const t = useTranslations('access');
  const c = useTranslations('common');
  const shell = useTranslations('shell');
  const factor = useTranslations('secondFactor');
  const languageName = useLanguageName();
  return useMemo(
    () => [
      { key: 'name', header: c('name'), cell: (user) => <UserName user={user} />, sort: ({ name }) => name },
      {
        key: 'role',
        header: t('role'),
        width: '140px',
        cell: (user) => shell(`roles.${clusterRoleOf(user)}`),
        sort: clusterRoleOf,
      },
      {
        key: 'groups',
        header: t('groups'),
        hideBelow: 'xl',
        cell: ({ groups = [] }) => groups.join(', ') || '–',
      },
      {
        key: 'state',
        header: t('state'),
        width: '160px',
        cell: (user) => <StateBadge state={userState(user)} />,
        sort: (user) => userState(user).label,
      },
      {
        key: 'secondFactor',
        header: factor('title'),
        width: '210px',
        cell: (user) => <SecondFactors user={user} />,
        sort: ({ secondFactors = [] }) => secondFactors.join(),
      },
      {
        key: 'signedIn',
        header: t('signedIn'),
        width: '150px',
        cell: ({ signedInAtMs }) =>
          signedInAtMs === undefined ? (
            <span className="text-muted">{c('never')}</span>
          ) : (
            <MutedTime atMs={signedInAtMs} />
          ),
        sort: ({ signedInAtMs }) => signedInAtMs ?? 0,
      },
      {
        key: 'sessions',
        header: t('sessions'),
        width: '110px',
        align: 'end',
        cell: ({ sessions = 0, logins = 0 }) => <span className="figures">{sessions + logins}</span>,
        sort: ({ sessions = 0, logins = 0 }) => sessions + logins,
      },
      {
        key: 'language',
        header: t('language'),
        width: '120px',
        hideBelow: '2xl',
        cell: ({ locale }) => (locale === undefined ? '–' : languageName(locale)),
        sort: ({ locale }) => locale ?? '',
      },
    ],
    [t, c, shell, factor, languageName],
  );
}
