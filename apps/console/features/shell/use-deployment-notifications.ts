'use client';

import { useEffect, useRef } from 'react';
import { useTranslations } from 'use-intl';

import { newlyNoticed, noticeOf } from '../../live/activity.ts';
import { useRows } from '../../live/live.tsx';
import { routes } from '../../navigation/routes.ts';
import { usePreferences } from '../../ui/browser/preferences.ts';
import { useMe } from '../session/session.tsx';

/** More simultaneous results are merged into one notification. */
const NOTIFICATIONS_MAX = 4;

/** Shows a browser notification when one of the user's deployments ends or needs them while the tab is hidden, if enabled. */
export function useDeploymentNotifications(): void {
  const deployments = useRows('deployments');
  const principal = useMe()?.principal;
  const { tellRollouts } = usePreferences();
  const t = useTranslations('notifications');
  const before = useRef(deployments);
  useEffect(() => {
    const previous = before.current;
    before.current = deployments;
    if (!tellRollouts || !document.hidden || typeof Notification === 'undefined') {
      return;
    }
    const own = newlyNoticed(previous, deployments).filter(({ by }) => by === principal);
    if (own.length > NOTIFICATIONS_MAX) {
      const bad = own.filter((each) => noticeOf(each) !== 'live').length;
      show(t('browserMany', { count: own.length, bad }), routes.services(), { tag: 'deployments' });
      return;
    }
    for (const deployment of own) {
      const { id, kind, name, failure } = deployment;
      const path = routes[kind]({ name, tab: 'deployments', deployment: id });
      const message = t('browserOne', { name, notice: noticeOf(deployment) ?? '' });
      show(message, path, { tag: id, body: failure?.message ?? '' });
    }
  }, [deployments, principal, tellRollouts, t]);
}

function show(message: string, path: string, options: NotificationOptions): void {
  const notification = new Notification(message, options);
  notification.onclick = () => {
    window.focus();
    notification.close();
    window.location.assign(path);
  };
}
