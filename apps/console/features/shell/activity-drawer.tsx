'use client';

import Link from 'next/link';
import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { EventLines } from '../../components/events/event-line.tsx';
import { useEvents } from '../../components/events/use-events.ts';
import { ACTIVITY_ACTIONS } from '../../live/activity.ts';
import type { EventRow } from '../../live/rows.ts';
import { routes } from '../../navigation/routes.ts';
import { setPreferences, usePreferences } from '../../ui/browser/preferences.ts';
import { Button } from '../../ui/controls/button.tsx';
import { Checkbox } from '../../ui/controls/field.tsx';
import { ViewSwitch } from '../../ui/controls/view-switch.tsx';
import { Drawer } from '../../ui/dialogs/drawer.tsx';
import { Empty, Pending } from '../../ui/layout/states.tsx';

const PAGE_SIZE = 50;
const LIMIT_MAX = 500;

interface ActivityDrawerProps {
  /** Log index of the newest event that the user has seen. */
  readonly seenIndex: number;
  readonly onClose: () => void;
}

/** Drawer that lists recent updates, failures and joins, and their notifications. */
export function ActivityDrawer({ seenIndex, onClose }: ActivityDrawerProps) {
  const t = useTranslations('notifications');
  const [scope, setScope] = useState<'all' | 'mine'>('all');
  const [limit, setLimit] = useState(PAGE_SIZE);
  const { data, error, reload } = useEvents({ limit, action: ACTIVITY_ACTIONS, mine: scope === 'mine' });
  const events = data?.items ?? [];
  const isNew = ({ logIndex }: EventRow) => seenIndex > 0 && logIndex > seenIndex;
  const unread = events.filter(isNew);
  return (
    <Drawer
      title={t('activity')}
      onClose={onClose}
      footer={
        <>
          <BrowserNotificationsToggle />
          <Link
            href={routes.events()}
            prefetch={false}
            onClick={onClose}
            className="rounded-sm text-accent hover:underline"
          >
            {t('allEvents')}
          </Link>
        </>
      }
    >
      <div className="px-4 pb-2">
        <ViewSwitch
          label={t('scope')}
          value={scope}
          options={[
            { value: 'all', label: t('all') },
            { value: 'mine', label: t('mine') },
          ]}
          onChange={setScope}
        />
      </div>
      {data === undefined ? (
        <Pending query={{ error, reload }} errorTitle={t('activityFailed')} rows={6} />
      ) : null}
      {data !== undefined && events.length === 0 ? (
        <Empty title={t(scope === 'mine' ? 'noOwnActivity' : 'noActivity')} />
      ) : null}
      {unread.length > 0 ? <Section title={t('new')} events={unread} /> : null}
      {events.length > unread.length ? (
        <Section
          title={unread.length > 0 ? t('earlier') : undefined}
          events={events.filter((event) => !isNew(event))}
        />
      ) : null}
      {data?.next !== undefined && limit < LIMIT_MAX ? (
        <div className="px-4 py-3">
          <Button onClick={() => setLimit((old) => Math.min(old * 2, LIMIT_MAX))}>{t('older')}</Button>
        </div>
      ) : null}
    </Drawer>
  );
}

function Section({
  title,
  events,
}: {
  readonly title: string | undefined;
  readonly events: readonly EventRow[];
}) {
  return (
    <section>
      {title === undefined ? null : (
        <h3 className="px-4 pt-2 pb-1 text-xs font-medium text-muted">{title}</h3>
      )}
      <ul>
        <EventLines events={events} />
      </ul>
    </section>
  );
}

/** Toggles browser notifications for updates. It requests the permission only when the user enables them. */
function BrowserNotificationsToggle() {
  const t = useTranslations('notifications');
  const { tellRollouts } = usePreferences();
  const [isDenied, setDenied] = useState(
    () => typeof Notification !== 'undefined' && Notification.permission === 'denied',
  );
  if (typeof Notification === 'undefined') {
    return null;
  }
  return (
    <Checkbox
      label={t('browser')}
      hint={t(isDenied ? 'browserDenied' : 'browserHint')}
      checked={tellRollouts && !isDenied}
      onChange={(isEnabled) => {
        setPreferences({ tellRollouts: isEnabled });
        if (isEnabled) {
          void Notification.requestPermission().then((permission) => {
            setDenied(permission === 'denied');
          });
        }
      }}
    />
  );
}
