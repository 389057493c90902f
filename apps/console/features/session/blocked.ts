'use client';

import { useTranslations } from 'use-intl';

import type { Permission } from '@skep/contract';

import { useConnection } from '../../live/live.tsx';
import { useMe } from './session.tsx';

/** Why something is not shown to this person, in one sentence; `undefined` when it is. */
export function useForbidden(permission: Permission): string | undefined {
  const t = useTranslations('shell');
  const me = useMe();
  return me === undefined || me.permissions.includes(permission)
    ? undefined
    : t('blocked.permission', { permission, role: t(`roles.${me.role}`) });
}

/** Why a change cannot be made now, in one sentence; `undefined` when it can. */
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
