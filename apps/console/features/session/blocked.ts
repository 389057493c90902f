'use client';

import { useTranslations } from 'use-intl';

import type { Permission } from '@skep/contract';

import { useConnection } from '../../live/live.tsx';
import { useMe } from './session.tsx';

/** Returns a message if the user lacks the permission, otherwise undefined. */
export function useForbidden(permission: Permission): string | undefined {
  const t = useTranslations('shell');
  const me = useMe();
  return me === undefined || me.permissions.includes(permission)
    ? undefined
    : t('blocked.permission', { permission, role: t(`roles.${me.role}`) });
}

/**
 * Returns the reason why a change is not possible (no quorum, disconnected or missing permission), otherwise undefined.
 */
export function useBlocked(permission: Permission): string | undefined {
  const t = useTranslations('shell.blocked');
  const forbidden = useForbidden(permission);
  const { freshness, quorum } = useConnection();
  if (!quorum) {
    return t('quorum');
  }
  if (freshness === 'reconnecting' || freshness === 'offline') {
    return t('disconnected');
  }
  return forbidden;
}
