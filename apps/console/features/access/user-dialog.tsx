'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { LOGIN_TOKEN_PREFIX, UserView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { useMutation, useQuery } from '../../api/use-request.ts';
import { Button } from '../../ui/controls/button.tsx';
import { Form } from '../../ui/controls/form.tsx';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { ConfirmRemoval } from '../../ui/dialogs/confirm-removal.tsx';
import { Dialog } from '../../ui/dialogs/dialog.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { useMe } from '../session/session.tsx';
import {
  PasswordLinkField,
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
  const action = useMutation(async () => {
    await call('patchUser', { params: { user: user.id }, body });
    onClose();
  });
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
  const c = useTranslations('common');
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
  return (
    <Dialog
      onClose={onClose}
      title={t('passwordTitle', { name: user.name })}
      isModal={link !== undefined}
      footer={
        link === undefined ? (
          <>
            <Button onClick={onClose}>{c('cancel')}</Button>
            <Button
              tone="primary"
              type="submit"
              form="new-password"
              busy={action.isBusy}
              blocked={passwordSetup.missing}
            >
              {passwordSetup.password === undefined ? t('createLink') : t('setPassword')}
            </Button>
          </>
        ) : (
          <Button tone="primary" onClick={onClose}>
            {t('linkCopied')}
          </Button>
        )
      }
    >
      {link === undefined ? (
        <Form
          id="new-password"
          className="space-y-4"
          canSubmit={passwordSetup.missing === undefined}
          onSubmit={() => void action.run()}
        >
          {passwordSetup.fields}
          <InlineProblem error={action.error} />
        </Form>
      ) : (
        <PasswordLinkField name={user.name} link={link} />
      )}
    </Dialog>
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
      act={async () => {
        await call('resetSecondFactor', { params: { user: user.id } });
      }}
    />
  );
}

type RevokeAction = 'sessions' | 'disable' | 'remove';

const COMMANDS: Readonly<Record<RevokeAction, string>> = {
  sessions: 'swarm user update --revoke-sessions',
  disable: 'swarm user update --disable',
  remove: 'swarm user rm',
};

async function revoke(verb: RevokeAction, user: string): Promise<void> {
  switch (verb) {
    case 'sessions':
      await call('endUserSessions', { params: { user } });
      return;
    case 'disable':
      await call('patchUser', { params: { user }, body: { disabled: true } });
      return;
    case 'remove':
      await call('removeUser', { params: { user } });
  }
}

function RevokeDialog({ verb, user, onClose }: Props & { readonly verb: RevokeAction }) {
  const t = useTranslations('access');
  const me = useMe();
  const isSelf = me?.userId === user.id;
  return (
    <ConfirmRemoval
      title={t(`revokeTitle.${verb}`, { name: user.name })}
      text={isSelf ? t(`revokeSelfText.${verb}`) : t(`revokeText.${verb}`)}
      command={`${COMMANDS[verb]} ${user.name}`}
      confirm={t(`verbs.${verb}`)}
      onClose={onClose}
      act={() => revoke(verb, user.id)}
    >
      {verb === 'sessions' ? <RemainingTokens user={user} /> : null}
    </ConfirmRemoval>
  );
}

const LOGIN_PREFIX: typeof LOGIN_TOKEN_PREFIX = 'cli on ';

/** Lists the API tokens that stay valid after a user's sessions are revoked. */
function RemainingTokens({ user }: Pick<Props, 'user'>) {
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
      <p>{t('remainingTokens')}</p>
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
