'use client';

import clsx from 'clsx';
import { useEffect, type ReactNode } from 'react';
import { useFormatter, useTranslations } from 'use-intl';

import { useConnection } from '../../live/live.tsx';
import { isLost } from '../../live/stream-client.ts';
import { routes } from '../../navigation/routes.ts';
import { Button, LinkButton } from '../../ui/controls/button.tsx';
import { StateGlyph } from '../../ui/status/state-glyph.tsx';
import { ManagerLinks } from '../session/manager-links.tsx';
import { useSession } from '../session/session.tsx';

interface Bar {
  readonly key: string;
  readonly tone: 'bad' | 'warn' | 'go';
  readonly role: 'alert' | 'status';
  readonly text: ReactNode;
  readonly action?: ReactNode;
}

const BARS_MAX = 2;

/** Shows up to two banners for conditions that affect the whole console. */
export function SystemBars() {
  const bars = [useLostManagerBar(), useQuorumBar(), useLagBar(), useDatabaseBar(), useBuildBar()].filter(
    (bar) => bar !== undefined,
  );
  return (
    <div>
      {bars.slice(0, BARS_MAX).map((bar) => (
        <div
          key={bar.key}
          role={bar.role}
          className={clsx(
            'tinted flex flex-wrap items-center gap-x-3 gap-y-1 border-b px-4 py-2 sm:px-6',
            bar.tone === 'bad' ? 'tone-bad' : bar.tone === 'warn' ? 'tone-warn' : 'tone-go',
          )}
        >
          <StateGlyph glyph={bar.tone === 'bad' ? 'failed' : 'attention'} family={bar.tone} />
          <p className="min-w-0 flex-1">{bar.text}</p>
          {bar.action}
        </div>
      ))}
    </div>
  );
}

function useQuorumBar(): Bar | undefined {
  const t = useTranslations('shell.bars');
  const format = useFormatter();
  const { frozenSinceMs, managers } = useConnection();
  if (frozenSinceMs === undefined) {
    return undefined;
  }
  // The store is frozen without quorum. Only the serving manager knows which peers it can reach.
  const lost = managers.filter(({ reachable }) => !reachable).map(({ name }) => name);
  const time = format.dateTime(frozenSinceMs, { dateStyle: 'medium', timeStyle: 'medium', hourCycle: 'h23' });
  return {
    key: 'quorum',
    tone: 'bad',
    role: 'alert',
    text: (
      <>
        {lost.length > 0 ? t('quorum', { names: format.list(lost.sort()) }) : t('quorumUnclear')}{' '}
        {t('since', { time })}
      </>
    ),
    action: <LinkButton href={routes.managers()}>{t('recover')}</LinkButton>,
  };
}

function useLostManagerBar(): Bar | undefined {
  const t = useTranslations('shell.bars');
  const format = useFormatter();
  const connection = useConnection();
  const { freshness, asOfMs, managers, welcome } = connection;
  const isStale = isLost(connection);
  // An expired session also ends the stream.
  const { isSignInOpen } = useSession();
  useEffect(() => {
    document.documentElement.toggleAttribute('data-stale', isStale);
    return () => document.documentElement.removeAttribute('data-stale');
  }, [isStale]);
  if (!isStale || isSignInOpen || (welcome === undefined && freshness !== 'offline')) {
    return undefined;
  }
  const time = format.dateTime(asOfMs, { timeStyle: 'medium', hourCycle: 'h23' });
  const isOnDomain = welcome?.domainUrl !== undefined && new URL(welcome.domainUrl).host === location.host;
  const isSwitching = isOnDomain && managers.length > 1 && freshness !== 'offline';
  const text = (
    <>
      {welcome === undefined ? t('neverConnected') : t('offline', { name: welcome.node.name, time })}{' '}
      {isSwitching ? t('switching') : <ManagerLinks managers={managers} welcome={welcome} />}
    </>
  );
  return { key: 'offline', tone: isSwitching ? 'warn' : 'bad', role: 'alert', text };
}

function useLagBar(): Bar | undefined {
  const t = useTranslations('shell.bars');
  const { freshness, lagMs } = useConnection();
  const lag = useFormatter().number(lagMs / 1_000, { maximumFractionDigits: 1 });
  return lagMs > 2_000 && freshness === 'catching-up'
    ? { key: 'lag', tone: 'warn', role: 'status', text: t('lag', { lag }) }
    : undefined;
}

function useDatabaseBar(): Bar | undefined {
  const t = useTranslations('shell.bars');
  const { deps } = useConnection();
  return deps.db === 'down'
    ? { key: 'database', tone: 'warn', role: 'status', text: t('database') }
    : undefined;
}

function useBuildBar(): Bar | undefined {
  const t = useTranslations('shell.bars');
  const { welcome } = useConnection();
  const build = welcome?.build;
  const isOther = build !== undefined && build !== '' && build !== process.env['CONSOLE_BUILD'];
  // A manager that does not know its console's build sends its version instead of a hash.
  return isOther && /^[0-9a-f]{12}$/.test(build)
    ? {
        key: 'build',
        tone: 'go',
        role: 'status',
        text: t('build'),
        action: <Button onClick={() => window.location.reload()}>{t('reload')}</Button>,
      }
    : undefined;
}
