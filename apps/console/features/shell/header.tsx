'use client';

import clsx from 'clsx';
import { Contrast, KeyRound, LogOut, Settings2, UserRound } from 'lucide-react';
import { useRouter } from 'next/navigation';
import { useState } from 'react';
import { useFormatter, useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { ApiError } from '../../api/http.ts';
import { useProjectSelection } from '../../api/project.ts';
import { useConnection, useRows } from '../../live/live.tsx';
import { isLost } from '../../live/stream-client.ts';
import { routes } from '../../navigation/routes.ts';
import { LazyBoundary, lazyNamed } from '../../ui/browser/lazy.tsx';
import { useIsPhone } from '../../ui/browser/media.ts';
import { setPreferences, usePreferences } from '../../ui/browser/preferences.ts';
import { Button } from '../../ui/controls/button.tsx';
import { Menu } from '../../ui/popups/menu.tsx';
import { Overlays } from '../../ui/popups/overlays.tsx';
import { Tooltip } from '../../ui/popups/tooltip.tsx';
import { Logo } from '../../ui/status/slot-bar.tsx';
import { PaletteButton } from '../palette/palette-button.tsx';
import { useMe, useSession } from '../session/session.tsx';
import { ActivityBell } from './activity-bell.tsx';

const ProjectSwitcher = lazyNamed(
  async () => (await import('../projects/project-switcher.tsx')).ProjectSwitcher,
);

const DOTS = {
  connecting: 'bg-wait animate-pulse-soft',
  live: 'bg-ok',
  frozen: 'bg-bad',
  'catching-up': 'bg-warn',
  reconnecting: 'bg-warn animate-pulse-soft',
  offline: 'bg-bad',
} as const;

/** Shows the state of the live connection in a polite live region. */
function FreshnessPill() {
  const t = useTranslations('shell.freshness');
  const format = useFormatter();
  const connection = useConnection();
  const { freshness, asOfMs, frozenSinceMs, lagMs } = connection;
  // Without a first connection, there is no state whose time could be shown.
  const key = asOfMs === 0 && isLost(connection) ? 'neverConnected' : freshness;
  const time = format.dateTime(frozenSinceMs ?? asOfMs, { timeStyle: 'medium', hourCycle: 'h23' });
  const text = t(key, { time, lag: format.number(lagMs / 1_000, { maximumFractionDigits: 1 }) });
  return (
    <Tooltip text={t(`${key}Hint`, { time })}>
      <span
        role="status"
        tabIndex={0}
        className={clsx(
          'inline-flex h-6 items-center gap-1.5 rounded-full px-2 text-xs whitespace-nowrap',
          freshness === 'live' ? 'text-muted' : 'border border-line bg-raised text-text',
        )}
      >
        <span aria-hidden="true" className={clsx('size-2 rounded-full', DOTS[freshness])} />
        {text}
      </span>
    </Tooltip>
  );
}

/** Shows the project, the cluster name, the serving manager, the connection state and the user menu. */
export function Header() {
  const t = useTranslations('shell');
  const cluster = useRows('cluster')[0];
  const { welcome } = useConnection();
  const isPhone = useIsPhone();
  const { scope, hasProjects } = useProjectSelection();
  return (
    <header className="flex h-12 shrink-0 items-center gap-3 border-b border-line bg-surface px-4 sm:px-6">
      <span className="sm:hidden">
        <Logo size={20} />
      </span>
      {hasProjects ? (
        <LazyBoundary>
          <ProjectSwitcher />
        </LazyBoundary>
      ) : null}
      <div className="min-w-0 flex-1 truncate text-muted">
        <span className="max-sm:hidden">{t('clusterLabel')} </span>
        <span className="font-medium text-text">{cluster?.spec.name ?? '\u00a0'}</span>
        {welcome === undefined ? null : (
          <span className="max-sm:hidden">
            {' '}
            {t.rich('servedBy', {
              node: welcome.node.name,
              code: (chunks) => <code className="text-text">{chunks}</code>,
            })}
          </span>
        )}
      </div>
      <PaletteButton />
      <FreshnessPill />
      {isPhone ? null : <ActivityBell key={scope} />}
      <UserMenu />
      <Overlays />
    </header>
  );
}

function UserMenu() {
  const t = useTranslations('shell');
  const access = useTranslations('access');
  const me = useMe();
  const router = useRouter();
  const { signedOut } = useSession();
  const { theme } = usePreferences();
  const nextTheme = theme === 'dark' ? 'light' : theme === 'light' ? 'system' : 'dark';
  const [hasSignOutFailed, setSignOutFailed] = useState(false);
  const signOut = () => {
    setSignOutFailed(false);
    call('signOut', { project: '' }).then(signedOut, (error: unknown) => {
      if (error instanceof ApiError && error.problem.code === 'unauthenticated') {
        signedOut();
      } else {
        setSignOutFailed(true);
      }
    });
  };
  const menu = (
    <Menu
      trigger={
        <Button tone="ghost" icon={<UserRound size={16} strokeWidth={1.75} />}>
          <span className="max-w-32 truncate max-sm:sr-only">{me?.name ?? ''}</span>
        </Button>
      }
      heading={
        me === undefined || me.isProjectMember === true ? me?.name : `${me.name} · ${t(`roles.${me.role}`)}`
      }
      entries={[
        {
          key: 'theme',
          label: t('switchTheme', { theme: t(`themes.${nextTheme}`) }),
          icon: <Contrast size={16} strokeWidth={1.75} />,
          onSelect: () => {
            setPreferences({ theme: nextTheme });
          },
        },
        {
          key: 'me',
          label: t('settings'),
          icon: <Settings2 size={16} strokeWidth={1.75} />,
          shortcut: 'g ,',
          onSelect: () => {
            router.push(routes.me());
          },
        },
        {
          key: 'tokens',
          label: access('parts.tokens'),
          icon: <KeyRound size={16} strokeWidth={1.75} />,
          onSelect: () => router.push(routes.tokens()),
        },
        'line',
        {
          key: 'out',
          label: t('signOut'),
          icon: <LogOut size={16} strokeWidth={1.75} />,
          onSelect: signOut,
        },
      ]}
    />
  );
  return (
    <>
      {menu}
      {hasSignOutFailed ? <SignOutFailure onRetry={signOut} onClose={() => setSignOutFailed(false)} /> : null}
    </>
  );
}

/** It is not a dialog, because the code of a dialog cannot load while the manager is unreachable. */
function SignOutFailure({
  onRetry,
  onClose,
}: {
  readonly onRetry: () => void;
  readonly onClose: () => void;
}) {
  const t = useTranslations('shell');
  const common = useTranslations('common');
  return (
    <div
      role="alert"
      className="fixed top-14 right-4 z-50 w-80 max-w-[calc(100vw-2rem)] space-y-2 rounded-md border border-bad bg-raised p-3"
    >
      <p>{t('signOutFailed')}</p>
      <div className="flex justify-end gap-2">
        <Button onClick={onClose}>{common('cancel')}</Button>
        <Button tone="primary" onClick={onRetry}>
          {t('signOut')}
        </Button>
      </div>
    </div>
  );
}
