'use client';

import { useRef, useState } from 'react';
import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { useAction } from '../../api/use-call.ts';
import { Button } from '../../ui/controls/button.tsx';
import { TextField } from '../../ui/controls/field.tsx';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { Dialog } from '../../ui/dialogs/dialog.tsx';
import type { UserRole } from './may-do.ts';
import { LinkToSend, makeLink, usePasswordWay, type MadeLink } from './password-way.tsx';
import { RoleField } from './role-field.tsx';

/** Dialog that creates a user with a role and a password or an invitation link. */
export function CreateUser({ onClose }: { readonly onClose: () => void }) {
  const t = useTranslations('access');
  const c = useTranslations('common');
  const [typedName, setName] = useState('');
  const [role, setRole] = useState<UserRole>('viewer');
  const [link, setLink] = useState<MadeLink>();
  const way = usePasswordWay();
  const name = typedName.trim();
  // If only the link request failed, a retry must not create the user again.
  const made = useRef<string>(undefined);
  const action = useAction(async () => {
    if (made.current !== name) {
      const { password } = way;
      await call('createUser', { body: { name, role, ...(password === undefined ? {} : { password }) } });
      made.current = name;
    }
    if (way.password === undefined) {
      setLink(await makeLink(name));
    } else {
      onClose();
    }
  });
  const missing = name === '' ? t('nameMissing') : way.missing;
  if (link !== undefined) {
    return (
      <Dialog
        open
        onOpenChange={onClose}
        isModal
        title={t('linkTitle', { name })}
        footer={
          <Button tone="primary" onClick={onClose}>
            {t('sent')}
          </Button>
        }
      >
        <LinkToSend name={name} link={link} />
      </Dialog>
    );
  }
  return (
    <ActionDialog
      isForm
      title={t('create')}
      isModal={way.password !== undefined && way.password !== ''}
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
      {way.fields}
    </ActionDialog>
  );
}
