'use client';

import { useTranslations } from 'use-intl';

import type { Permission } from '@skep/contract';

import { useProjectSelection } from '../../api/project.ts';
import { useConnection } from '../../live/live.tsx';
import { isLost } from '../../live/stream-client.ts';
import { useMe, useProjects } from './session.tsx';

/** Returns a message if the user lacks the permission, otherwise undefined. */
export function useForbidden(permission: Permission): string | undefined {
  const t = useTranslations('shell');
  const me = useMe();
  const projects = useProjects();
  const { selected, hasProjects, isReadOnly } = useProjectSelection();
  if (me === undefined || me.permissions.includes(permission)) {
    return undefined;
  }
  if (!hasProjects && me.isProjectMember !== true) {
    return t('blocked.permission', { permission, role: t(`roles.${me.role}`) });
  }
  if (!projects.some(({ permissions }) => permissions.includes(permission))) {
    return t('blocked.inNoProject', { permission });
  }
  return isReadOnly ? t('blocked.allProjects') : t('blocked.inProject', { permission, project: selected });
}

/** Returns the reason why the cluster accepts no changes (no quorum or disconnected), otherwise undefined. */
export function useUnavailable(): string | undefined {
  const t = useTranslations('shell.blocked');
  const connection = useConnection();
  if (isLost(connection)) {
    return t('disconnected');
  }
  return connection.quorum ? undefined : t('quorum');
}

/**
 * Returns the reason why a change is not possible (no quorum, disconnected or missing permission), otherwise undefined.
 */
export function useBlocked(permission: Permission): string | undefined {
  const forbidden = useForbidden(permission);
  return useUnavailable() ?? forbidden;
}
