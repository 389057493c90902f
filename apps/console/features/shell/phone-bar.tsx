'use client';

import clsx from 'clsx';
import { Ellipsis } from 'lucide-react';
import Link from 'next/link';
import { usePathname, useRouter } from 'next/navigation';
import { memo } from 'react';
import { useTranslations } from 'use-intl';

import type { SectionName } from '../../navigation/pages.ts';
import { sectionAt } from '../../navigation/sidebar.ts';
import { useIsPhone } from '../../ui/browser/media.ts';
import { Menu } from '../../ui/popups/menu.tsx';
import { ActivityBell } from './activity-bell.tsx';
import { useEntries } from './navigation.tsx';
import { ProblemCount } from './problem-count.tsx';

/** The sections that an on-call engineer needs first. */
const PHONE_KEYS: readonly SectionName[] = ['applications', 'logs', 'monitoring'];

const ITEM =
  'relative flex h-14 min-w-16 flex-auto flex-col items-center justify-center gap-0.5 text-2xs font-medium whitespace-nowrap focus-visible:outline-offset-[-2px]';

/** Bottom navigation on a phone: three sections, the activity drawer and a menu with the rest. */
export const BottomBar = memo(function BottomBar() {
  const t = useTranslations();
  const router = useRouter();
  const current = sectionAt(usePathname());
  const isPhone = useIsPhone();
  const entries = useEntries();
  const rest = entries.filter((entry) => !PHONE_KEYS.includes(entry.key));
  const isInRest = rest.some((entry) => entry.key === current);
  return (
    <nav aria-label={t('shell.navigation')} className="flex border-t border-line bg-surface sm:hidden">
      {entries
        .filter((entry) => PHONE_KEYS.includes(entry.key))
        .map((entry) => {
          const Icon = entry.icon;
          const isCurrent = entry.key === current;
          return (
            <Link
              key={entry.key}
              href={entry.href}
              aria-current={isCurrent ? 'page' : undefined}
              className={clsx(ITEM, isCurrent ? 'text-accent' : 'text-muted')}
            >
              <Icon size={20} strokeWidth={1.75} aria-hidden="true" />
              {t(`shell.sections.${entry.key}`)}
              <ProblemCount pages={entry.pages} className="absolute top-1.5 left-1/2 ml-2" />
            </Link>
          );
        })}
      {isPhone ? <ActivityBell barEntry={clsx(ITEM, 'text-muted')} /> : null}
      <Menu
        trigger={
          <button
            type="button"
            aria-current={isInRest ? 'true' : undefined}
            className={clsx(ITEM, isInRest ? 'text-accent' : 'text-muted')}
          >
            <Ellipsis size={20} strokeWidth={1.75} aria-hidden="true" />
            {t('shell.more')}
            <ProblemCount
              pages={rest.flatMap(({ pages }) => pages)}
              className="absolute top-1.5 left-1/2 ml-2"
            />
          </button>
        }
        entries={rest.map((entry) => ({
          key: entry.key,
          label: (
            <>
              {t(`shell.sections.${entry.key}`)} <ProblemCount pages={entry.pages} />
            </>
          ),
          icon: <entry.icon size={16} strokeWidth={1.75} />,
          isCurrent: entry.key === current,
          onSelect: () => {
            router.push(entry.href);
          },
        }))}
      />
    </nav>
  );
});
