'use client';

import clsx from 'clsx';
import {
  Box,
  Boxes,
  CircleGauge,
  Cpu,
  Disc3,
  FileLock2,
  HardDrive,
  KeyRound,
  Layers,
  LayoutGrid,
  Logs,
  Network,
  PanelLeftClose,
  PanelLeftOpen,
  ScrollText,
  ShieldCheck,
  SlidersHorizontal,
  type LucideIcon,
} from 'lucide-react';
import Link from 'next/link';
import { usePathname } from 'next/navigation';
import { memo, useMemo } from 'react';
import { useTranslations } from 'use-intl';

import type { Permission } from '@skep/contract';
import { verdictOf, type Family } from '@skep/reasons';

import { useCluster } from '../../live/live.tsx';
import { routes } from '../../navigation/routes.ts';
import { useHasRoom } from '../../ui/browser/media.ts';
import { setPreferences, usePreferences } from '../../ui/browser/preferences.ts';
import { IconButton } from '../../ui/controls/button.tsx';
import { Tooltip } from '../../ui/popups/tooltip.tsx';
import { Mark } from '../../ui/status/slot-bar.tsx';
import { useMe } from '../session/session.tsx';

export type EntryKey =
  | 'overview'
  | 'map'
  | 'stacks'
  | 'services'
  | 'logs'
  | 'nodes'
  | 'containers'
  | 'networks'
  | 'volumes'
  | 'images'
  | 'secrets'
  | 'events'
  | 'audit'
  | 'access'
  | 'settings';

interface Entry {
  readonly key: EntryKey;
  readonly href: string;
  readonly icon: LucideIcon;
  /** Paths of the pages below it, so that the entry stays marked there. */
  readonly below: readonly string[];
  readonly permission?: Permission;
}

const GROUPS: readonly {
  readonly key: 'run' | 'cluster' | 'data' | 'control';
  readonly entries: readonly Entry[];
}[] = [
  {
    key: 'run',
    entries: [
      { key: 'overview', href: routes.overview(), icon: CircleGauge, below: [] },
      { key: 'map', href: routes.map(), icon: LayoutGrid, below: [], permission: 'task.read' },
      { key: 'stacks', href: routes.stacks(), icon: Layers, below: ['/stack', '/stacks/new'] },
      { key: 'services', href: routes.services(), icon: Boxes, below: ['/service', '/task', '/deploy'] },
      { key: 'logs', href: routes.logs(), icon: Logs, below: [], permission: 'task.logs' },
    ],
  },
  {
    key: 'cluster',
    entries: [
      { key: 'nodes', href: routes.nodes(), icon: Cpu, below: ['/node', '/nodes/add'] },
      {
        key: 'containers',
        href: routes.containers(),
        icon: Box,
        below: ['/container'],
        permission: 'node.read',
      },
      { key: 'networks', href: routes.networks(), icon: Network, below: ['/network'] },
      {
        key: 'volumes',
        href: routes.volumes(),
        icon: HardDrive,
        below: ['/volume'],
        permission: 'node.read',
      },
      { key: 'images', href: routes.images(), icon: Disc3, below: [], permission: 'node.read' },
    ],
  },
  {
    key: 'data',
    entries: [{ key: 'secrets', href: routes.secrets(), icon: FileLock2, below: ['/configs'] }],
  },
  {
    key: 'control',
    entries: [
      { key: 'events', href: routes.events(), icon: ScrollText, below: [] },
      { key: 'audit', href: routes.audit(), icon: ShieldCheck, below: [], permission: 'audit.read' },
      { key: 'access', href: routes.users(), icon: KeyRound, below: [routes.roles(), routes.tokens()] },
      {
        key: 'settings',
        href: routes.cluster(),
        icon: SlidersHorizontal,
        below: [
          routes.managers(),
          routes.registries(),
          routes.backups(),
          routes.notifications(),
          routes.upgrade(),
        ],
        permission: 'cluster.read',
      },
    ],
  },
];

export function isHere(entry: Entry, pathname: string): boolean {
  return pathname === entry.href || entry.below.includes(pathname);
}

export interface Badge {
  readonly count: number;
  readonly family: Family;
}

export type Badges = Partial<Record<EntryKey, Badge>>;

/** Counts that need someone: services and nodes that are not well. The same object while they are the same. */
export function useBadges(): Badges {
  const { servicesDown, servicesDegraded, nodesDown } = verdictOf(useCluster());
  return useMemo(() => {
    const services = servicesDown + servicesDegraded;
    return {
      ...(services > 0
        ? { services: { count: services, family: servicesDown > 0 ? 'bad' : 'warn' } as const }
        : {}),
      ...(nodesDown > 0 ? { nodes: { count: nodesDown, family: 'bad' } as const } : {}),
    };
  }, [servicesDown, servicesDegraded, nodesDown]);
}

export function useEntries(): readonly {
  readonly key: (typeof GROUPS)[number]['key'];
  readonly entries: readonly Entry[];
}[] {
  const permissions = useMe()?.permissions;
  return useMemo(() => {
    const may = (permission: Permission) => permissions?.includes(permission) ?? false;
    return GROUPS.map((group) => ({
      ...group,
      entries: group.entries
        .filter((entry) => entry.permission === undefined || may(entry.permission))
        // Who may not see people begins at what is their own.
        .map((entry) =>
          entry.key === 'access' && !may('user.read')
            ? { ...entry, href: routes.tokens(), below: [routes.users(), routes.roles()] }
            : entry,
        ),
    }));
  }, [permissions]);
}

export function Navigation() {
  return <SideBar badges={useBadges()} />;
}

/** Tasks change many times a second; the links beside them are drawn again when a count does. */
const SideBar = memo(function SideBar({ badges }: { readonly badges: Badges }) {
  const t = useTranslations('shell');
  const pathname = usePathname();
  const groups = useEntries();
  const { navigation } = usePreferences();
  const hasRoom = useHasRoom();
  const isRail = !hasRoom || navigation === 'rail';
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
        <Mark size={22} />
        <span className={clsx('text-md font-semibold tracking-[-0.01em]', isRail && 'sr-only')}>Skep</span>
      </Link>
      <div className="flex-1 space-y-4 overflow-y-auto px-2 py-2">
        {groups.map((group) => (
          <section key={group.key} aria-labelledby={`nav-${group.key}`}>
            <h2
              id={`nav-${group.key}`}
              className={clsx('px-2 pb-1 text-2xs font-medium text-muted', isRail && 'sr-only')}
            >
              {t(`groups.${group.key}`)}
            </h2>
            <ul className="space-y-px">
              {group.entries.map((entry) => (
                <NavigationEntry
                  key={entry.key}
                  entry={entry}
                  isCurrent={isHere(entry, pathname)}
                  isRail={isRail}
                  badge={badges[entry.key]}
                />
              ))}
            </ul>
          </section>
        ))}
      </div>
      <div className={clsx('border-t border-line p-2', !hasRoom && 'hidden')}>
        <IconButton
          label={isRail ? t('widen') : t('narrow')}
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
  readonly entry: Entry;
  readonly isCurrent: boolean;
  readonly isRail: boolean;
  readonly badge: Badge | undefined;
}

function NavigationEntry({ entry, isCurrent, isRail, badge }: NavigationEntryProps) {
  const t = useTranslations('shell');
  const Icon = entry.icon;
  const label = t(`entries.${entry.key}`);
  const link = (
    <Link
      href={entry.href}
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
      {badge === undefined ? null : (
        <span
          className={clsx(
            'rounded-full px-1.5 text-2xs font-semibold figures',
            badge.family === 'bad' ? 'bg-bad text-bg' : 'bg-warn text-bg',
            isRail && 'absolute top-0 right-0',
          )}
        >
          {badge.count}
          <span className="sr-only"> {t('badge')}</span>
        </span>
      )}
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
