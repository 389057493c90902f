'use client';

import { Ellipsis } from 'lucide-react';
import { useTranslations } from 'use-intl';

import type { UserView } from '@skep/contract';

import { IconButton } from '../../ui/controls/button.tsx';
import { Menu } from '../../ui/popups/menu.tsx';
import { useBlocked } from '../session/blocked.ts';
import { useMe } from '../session/session.tsx';

export type UserAction = 'role' | 'password' | 'secondFactor' | 'sessions' | 'disable' | 'enable' | 'remove';

interface UserMenuProps {
  readonly user: UserView;
  /** The last administrator cannot be demoted, disabled or removed. */
  readonly isLast: boolean;
  readonly onChoose: (verb: UserAction) => void;
}

export function UserMenu({ user, isLast, onChoose }: UserMenuProps) {
  const t = useTranslations('access');
  const factor = useTranslations('secondFactor');
  const isSelf = useMe()?.userId === user.id;
  const blocked = useBlocked('user.write');
  const sso = useTranslations('sso');
  const managed = user.sso === undefined ? undefined : sso('managed');
  const lastAdminBlocked = blocked ?? (isLast ? t('lastAdministrator') : undefined);
  const resetBlocked =
    (user.secondFactors ?? []).length === 0 ? factor('resetNone') : isSelf ? factor('resetSelf') : undefined;
  const entry = (verb: UserAction, reason: string | undefined) => ({
    key: verb,
    label: verb === 'secondFactor' ? factor('reset') : t(`verbs.${verb}`),
    blocked: reason,
    tone: verb === 'remove' ? ('danger' as const) : ('plain' as const),
    onSelect: () => {
      onChoose(verb);
    },
  });
  return (
    <Menu
      heading={user.name}
      trigger={
        <IconButton label={t('actionsOf', { name: user.name })}>
          <Ellipsis size={16} />
        </IconButton>
      }
      entries={[
        entry('role', managed ?? lastAdminBlocked),
        entry('password', managed ?? blocked ?? (user.disabled === true ? t('enableFirst') : undefined)),
        entry('secondFactor', managed ?? blocked ?? resetBlocked),
        entry(
          'sessions',
          blocked ?? ((user.sessions ?? 0) + (user.logins ?? 0) === 0 ? t('noSessions') : undefined),
        ),
        user.disabled === true ? entry('enable', blocked) : entry('disable', lastAdminBlocked),
        'line',
        entry('remove', lastAdminBlocked),
      ]}
    />
  );
}
