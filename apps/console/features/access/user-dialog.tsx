'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { LOGIN_TOKEN_PREFIX, UserView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { useMutation, useQuery } from '../../api/use-request.ts';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { ConfirmRemoval } from '../../ui/dialogs/confirm-removal.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { useMe } from '../session/session.tsx';
import {
  PasswordLinkDialog,
  createPasswordLink,
  usePasswordSetup,
  type PasswordLink,
} from './password-setup.tsx';
import { GroupsField, RoleField } from './role-field.tsx';
import { clusterRoleOf, parseGroups } from './users.ts';

interface UserDialogProps {
  readonly verb: 'role' | 'password' | 'secondFactor' | 'sessions' | 'disable' | 'remove';
  readonly user: UserView;
  readonly onClose: () => void;
}

export function UserDialog({ verb, ...props }: UserDialogProps) {
  switch (verb) {
    case 'role':
      return <RoleDialog {...props} />;
    case 'password':
      return <PasswordDialog {...props} />;
    case 'secondFactor':
      return <ResetSecondFactorDialog {...props} />;
    default:
      return <RevokeDialog verb={verb} {...props} />;
  }
}

type Props = Omit<UserDialogProps, 'verb'>;

function RoleDialog({ user, onClose }: Props) {
  const t = useTranslations('access');
  const [role, setRole] = useState(clusterRoleOf(user));
  const savedGroups = user.groups?.join('\n') ?? '';
  const [groupsText, setGroupsText] = useState(savedGroups);
  const groups = parseGroups(groupsText);
  const body = {
    ...(role === clusterRoleOf(user) ? {} : { role }),
    ...(groups.join('\n') === savedGroups ? {} : { groups }),
  };
  const action = () => call('patchUser', { params: { user: user.id }, body });
  return (
    <ActionDialog
      title={t('roleTitle', { name: user.name })}
      description={t('roleText')}
      confirm={t('verbs.role')}
      blocked={Object.keys(body).length === 0 ? t('sameRole') : undefined}
      action={action}
      onClose={onClose}
    >
      <RoleField value={role} onChange={setRole} />
      <GroupsField value={groupsText} onChange={setGroupsText} />
    </ActionDialog>
  );
}

function PasswordDialog({ user, onClose }: Props) {
  const t = useTranslations('access');
  const [link, setLink] = useState<PasswordLink>();
  const passwordSetup = usePasswordSetup();
  const action = useMutation(async () => {
    const { password } = passwordSetup;
    if (password === undefined) {
      setLink(await createPasswordLink(user.name));
      return;
    }
    await call('patchUser', { params: { user: user.id }, body: { password } });
    onClose();
  });
  return link === undefined ? (
    <ActionDialog
      isForm
      title={t('passwordTitle', { name: user.name })}
      confirm={t(passwordSetup.password === undefined ? 'createLink' : 'setPassword')}
      blocked={passwordSetup.missing}
      action={action}
      onClose={onClose}
    >
      {passwordSetup.fields}
    </ActionDialog>
  ) : (
    <PasswordLinkDialog link={link} onClose={onClose} />
  );
}

function ResetSecondFactorDialog({ user, onClose }: Props) {
  const t = useTranslations('secondFactor');
  return (
    <ConfirmRemoval
      title={t('resetTitle', { name: user.name })}
      text={t('resetText')}
      command={`swarm user update --reset-second-factor ${user.name}`}
      confirm={t('reset')}
      onClose={onClose}
      act={() => call('resetSecondFactor', { params: { user: user.id } })}
    />
  );
}

type RevokeAction = 'sessions' | 'disable' | 'remove';

const REVOCATIONS: Readonly<
  Record<RevokeAction, readonly [command: string, act: (user: string) => Promise<unknown>]>
> = {
  sessions: ['update --revoke-sessions', (user) => call('endUserSessions', { params: { user } })],
  disable: ['update --disable', (user) => call('patchUser', { params: { user }, body: { disabled: true } })],
  remove: ['rm', (user) => call('removeUser', { params: { user } })],
};

function RevokeDialog({ verb, user, onClose }: Props & { readonly verb: RevokeAction }) {
  const t = useTranslations('access');
  const me = useMe();
  const [command, act] = REVOCATIONS[verb];
  const isSelf = me?.userId === user.id;
  return (
    <ConfirmRemoval
      title={t(`revokeTitle.${verb}`, { name: user.name })}
      text={isSelf ? t(`revokeSelfText.${verb}`) : t(`revokeText.${verb}`)}
      command={`swarm user ${command} ${user.name}`}
      confirm={t(`verbs.${verb}`)}
      onClose={onClose}
      act={() => act(user.id)}
    >
      {verb === 'sessions' ? <RevokedTokens user={user} /> : null}
    </ConfirmRemoval>
  );
}

const LOGIN_PREFIX: typeof LOGIN_TOKEN_PREFIX = 'cli on ';

/** Lists the API tokens that are revoked with a user's sessions, because programs may depend on them. */
function RevokedTokens({ user }: Pick<Props, 'user'>) {
  const t = useTranslations('access');
  const shell = useTranslations('shell');
  const { data, error } = useQuery(user.id, async (signal) => {
    const { items } = await call('listTokens', { signal });
    const nowMs = Date.now();
    return items.filter(
      ({ ownerId, name, expiresAtMs }) =>
        ownerId === user.id && expiresAtMs > nowMs && !name.startsWith(LOGIN_PREFIX),
    );
  });
  if (data === undefined || data.length === 0) {
    return <InlineProblem error={error} />;
  }
  return (
    <div className="space-y-1">
      <p>{t('revokedTokens')}</p>
      <ul>
        {data.map(({ id, name, role }) => (
          <li key={id}>
            <code className="break-all">{name}</code>{' '}
            <span className="text-muted">{shell(`roles.${role}`)}</span>
          </li>
        ))}
      </ul>
    </div>
  );
}
