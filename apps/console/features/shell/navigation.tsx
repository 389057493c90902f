'use client';

import clsx from 'clsx';
import { PanelLeftClose, PanelLeftOpen } from 'lucide-react';
import Link from 'next/link';
import { usePathname } from 'next/navigation';
import { memo, useEffect, useMemo, useState } from 'react';
import { useTranslations } from 'use-intl';

import { useIsLoaded } from '../../live/live.tsx';
import { SIDEBAR_GROUPS } from '../../navigation/pages.ts';
import { routes } from '../../navigation/routes.ts';
import { sectionAt, sidebarEntries, type SidebarEntry } from '../../navigation/sidebar.ts';
import { useIsWide } from '../../ui/browser/media.ts';
import { setPreferences, usePreferences } from '../../ui/browser/preferences.ts';
import { IconButton } from '../../ui/controls/button.tsx';
import { Tooltip } from '../../ui/popups/tooltip.tsx';
import { Logo } from '../../ui/status/slot-bar.tsx';
import { useMe } from '../session/session.tsx';
import { ProblemCount } from './problem-count.tsx';

export function useEntries(): readonly SidebarEntry[] {
  const permissions = useMe()?.permissions;
  return useMemo(() => sidebarEntries(permissions ?? []), [permissions]);
}

const PREFETCH_DELAY_MS = 2_000;

/** Returns whether the links may prefetch their pages. That takes dozens of requests, so the current page loads first. */
function useCanPrefetch(): boolean {
  const isLoaded = useIsLoaded();
  const [canPrefetch, setCanPrefetch] = useState(false);
  useEffect(() => {
    const timer = isLoaded ? setTimeout(() => setCanPrefetch(true), PREFETCH_DELAY_MS) : undefined;
    return () => {
      clearTimeout(timer);
    };
  }, [isLoaded]);
  return canPrefetch;
}

export const Navigation = memo(function Navigation() {
  const t = useTranslations('shell');
  const current = sectionAt(usePathname());
  const entries = useEntries();
  const { navigation } = usePreferences();
  const isWide = useIsWide();
  const canPrefetch = useCanPrefetch();
  const isRail = !isWide || navigation === 'rail';
  return (
    <nav
      aria-label={t('navigation')}
      className={clsx(
        'hidden shrink-0 flex-col border-r border-line bg-surface sm:flex',
        isRail ? 'w-14' : 'w-[216px]',
      )}
    >
      <Link
        href={routes.overview()}
        prefetch={false}
        className={clsx(
          'flex h-12 items-center gap-2.5 px-4 focus-visible:outline-offset-[-2px]',
          isRail && 'justify-center px-0',
        )}
      >
        <Logo size={22} />
        <span className={clsx('text-md font-semibold tracking-[-0.01em]', isRail && 'sr-only')}>Skep</span>
      </Link>
      <div className="flex-1 space-y-4 overflow-y-auto px-2 py-2">
        {SIDEBAR_GROUPS.filter((group) => entries.some((entry) => entry.group === group)).map((group) => (
          <section key={group} aria-labelledby={`nav-${group}`}>
            <h2
              id={`nav-${group}`}
              className={clsx('px-2 pb-1 text-2xs font-medium text-muted', isRail && 'sr-only')}
            >
              {t(`groups.${group}`)}
            </h2>
            <ul className="space-y-px">
              {entries
                .filter((entry) => entry.group === group)
                .map((entry) => (
                  <NavigationEntry
                    key={entry.key}
                    entry={entry}
                    isCurrent={entry.key === current}
                    isRail={isRail}
                    canPrefetch={canPrefetch}
                  />
                ))}
            </ul>
          </section>
        ))}
      </div>
      <div className={clsx('border-t border-line p-2', !isWide && 'hidden')}>
        <IconButton
          label={isRail ? t('expandSidebar') : t('collapseSidebar')}
          onClick={() => {
            setPreferences({ navigation: isRail ? 'wide' : 'rail' });
          }}
        >
          {isRail ? (
            <PanelLeftOpen size={16} strokeWidth={1.75} />
          ) : (
            <PanelLeftClose size={16} strokeWidth={1.75} />
          )}
        </IconButton>
      </div>
    </nav>
  );
});

interface NavigationEntryProps {
  readonly entry: SidebarEntry;
  readonly isCurrent: boolean;
  readonly isRail: boolean;
  readonly canPrefetch: boolean;
}

function NavigationEntry({ entry, isCurrent, isRail, canPrefetch }: NavigationEntryProps) {
  const t = useTranslations();
  const Icon = entry.icon;
  const label = t(`shell.sections.${entry.key}`);
  const link = (
    <Link
      href={entry.href}
      prefetch={canPrefetch ? 'auto' : false}
      aria-current={isCurrent ? 'page' : undefined}
      className={clsx(
        'relative flex h-8 items-center gap-2.5 rounded-sm px-2 font-medium focus-visible:outline-offset-[-2px]',
        isCurrent
          ? 'bg-raised text-text before:absolute before:inset-y-1.5 before:-left-2 before:w-0.5 before:rounded-full before:bg-accent'
          : 'text-muted hover:bg-raised hover:text-text',
        isRail && 'justify-center',
      )}
    >
      <Icon size={16} strokeWidth={1.75} aria-hidden="true" className="shrink-0" />
      <span className={clsx('min-w-0 flex-1 truncate', isRail && 'sr-only')}>{label}</span>
      <ProblemCount pages={entry.pages} className={clsx(isRail && 'absolute top-0 right-0')} />
    </Link>
  );
  return (
    <li>
      {isRail ? (
        <Tooltip text={label} side="right">
          {link}
        </Tooltip>
      ) : (
        link
      )}
    </li>
  );
}
