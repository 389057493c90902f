'use client';

import clsx from 'clsx';
import { Bell } from 'lucide-react';
import { useEffect, useState } from 'react';
import { useTranslations } from 'use-intl';

import { useEventRows } from '../../api/use-event-rows.ts';
import { ACTIVITY_ACTIONS, unseenCount } from '../../live/activity.ts';
import { LazyBoundary, lazyNamed } from '../../ui/browser/lazy.tsx';
import { setPreferences, usePreferences } from '../../ui/browser/preferences.ts';
import { IconButton } from '../../ui/controls/button.tsx';
import { useShortcuts } from '../../ui/keyboard/keyboard.ts';
import { useDeploymentNotifications } from './use-deployment-notifications.ts';

const loadDrawer = async () => (await import('./activity-drawer.tsx')).ActivityDrawer;
const ActivityDrawer = lazyNamed(loadDrawer);
const EVENTS_LIMIT = 50;
const REFRESH_MS = 20_000;

interface ActivityBellProps {
  /** Class name for the labeled variant in the phone's bottom bar. */
  readonly barEntry?: string;
}

/** Button that shows the unread event count and opens the activity drawer. It preloads the drawer on hover or focus. */
export function ActivityBell({ barEntry }: ActivityBellProps) {
  const t = useTranslations('notifications');
  const { seenIndex } = usePreferences();
  // The read marker when the drawer opened, so that new events stay marked while it is open.
  const [openedAt, setOpenedAt] = useState<number>();
  const { data } = useEventRows({ limit: EVENTS_LIMIT, action: ACTIVITY_ACTIONS, refreshMs: REFRESH_MS });
  const newest = data?.items[0]?.logIndex ?? 0;
  const isOpen = openedAt !== undefined;
  useDeploymentNotifications();
  useEffect(() => {
    if (newest > 0 && (isOpen || seenIndex === 0) && newest !== seenIndex) {
      setPreferences({ seenIndex: newest });
    }
  }, [newest, isOpen, seenIndex]);
  const count = unseenCount(data?.items ?? [], seenIndex);
  const shown = count >= EVENTS_LIMIT ? `${String(EVENTS_LIMIT)}+` : String(count);
  const label = count === 0 ? t('bell') : t('bellUnread', { count: shown });
  const open = () => setOpenedAt(seenIndex);
  useShortcuts({ a: open });
  const triggerProps = {
    'aria-haspopup': 'dialog',
    onPointerEnter: () => void loadDrawer(),
    onFocus: () => void loadDrawer(),
    onClick: open,
  } as const;
  const unread = (position: string) =>
    count === 0 ? null : (
      <span
        aria-hidden={barEntry === undefined}
        className={clsx(
          'absolute rounded-full bg-accent px-1 text-2xs leading-4 font-semibold text-on-accent figures',
          position,
        )}
      >
        {shown}
        {barEntry === undefined ? null : <span className="sr-only"> {t('bellNew')}</span>}
      </span>
    );
  return (
    <>
      {barEntry === undefined ? (
        <IconButton label={label} {...triggerProps} className="relative">
          <Bell size={16} strokeWidth={1.75} aria-hidden="true" />
          {unread('-top-1 -right-1')}
        </IconButton>
      ) : (
        <button type="button" {...triggerProps} className={barEntry}>
          <Bell size={20} strokeWidth={1.75} aria-hidden="true" />
          {t('bell')}
          {unread('top-1.5 left-1/2 ml-2')}
        </button>
      )}
      {isOpen ? (
        <LazyBoundary>
          <ActivityDrawer seenIndex={openedAt} onClose={() => setOpenedAt(undefined)} />
        </LazyBoundary>
      ) : null}
    </>
  );
}
