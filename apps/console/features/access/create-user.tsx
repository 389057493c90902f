'use client';

import { useRef, useState } from 'react';
import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import { Button } from '../../ui/controls/button.tsx';
import { TextField } from '../../ui/controls/field.tsx';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { Dialog } from '../../ui/dialogs/dialog.tsx';
import {
  PasswordLinkField,
  createPasswordLink,
  usePasswordSetup,
  type PasswordLink,
} from './password-setup.tsx';
import { GroupsField, RoleField } from './role-field.tsx';
import { parseGroups, type ClusterRole } from './users.ts';

/** Dialog that creates a user with a role and a password or an invitation link. */
export function CreateUser({ onClose }: { readonly onClose: () => void }) {
  const t = useTranslations('access');
  const c = useTranslations('common');
  const [typedName, setName] = useState('');
  const [role, setRole] = useState<ClusterRole>('viewer');
  const [groupsText, setGroupsText] = useState('');
  const [link, setLink] = useState<PasswordLink>();
  const passwordSetup = usePasswordSetup();
  const name = typedName.trim();
  // If only the link request failed, a retry must not create the user again.
  const createdName = useRef<string>(undefined);
  const action = useMutation(async () => {
    if (createdName.current !== name) {
      const { password } = passwordSetup;
      const groups = parseGroups(groupsText);
      await call('createUser', {
        body: {
          name,
          role,
          ...(groups.length === 0 ? {} : { groups }),
          ...(password === undefined ? {} : { password }),
        },
      });
      createdName.current = name;
    }
    if (passwordSetup.password === undefined) {
      setLink(await createPasswordLink(name));
    } else {
      onClose();
    }
  });
  const missing = name === '' ? t('nameMissing') : passwordSetup.missing;
  if (link !== undefined) {
    return (
      <Dialog
        onClose={onClose}
        isModal
        title={t('linkTitle', { name })}
        footer={
          <Button tone="primary" onClick={onClose}>
            {t('linkCopied')}
          </Button>
        }
      >
        <PasswordLinkField name={name} link={link} />
      </Dialog>
    );
  }
  return (
    <ActionDialog
      isForm
      title={t('create')}
      confirm={c('create')}
      blocked={missing}
      action={action}
      onClose={onClose}
    >
      <TextField
        label={c('name')}
        hint={t('nameHint')}
        autoFocus
        autoCapitalize="none"
        value={typedName}
        onChange={setName}
      />
      <RoleField value={role} onChange={setRole} />
      <GroupsField value={groupsText} onChange={setGroupsText} />
      {passwordSetup.fields}
    </ActionDialog>
  );
}
