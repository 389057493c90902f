'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { ProjectRoleView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { Checkbox, TextField } from '../../ui/controls/field.tsx';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { ROLE_PERMISSIONS, addedPermissions } from './role-permissions.ts';

interface RoleDialogProps {
  /** Undefined for a new role. */
  readonly role: ProjectRoleView | undefined;
  readonly existing: readonly ProjectRoleView[];
  readonly onSaved: () => void;
  readonly onClose: () => void;
}

/** Dialog that creates or changes a custom role. */
export function RoleDialog({ role, existing, onSaved, onClose }: RoleDialogProps) {
  const t = useTranslations('projects.roles');
  const p = useTranslations('projects');
  const r = useTranslations('roles');
  const c = useTranslations('common');
  const [typedName, setName] = useState(role?.name ?? '');
  const [text, setText] = useState(role?.description ?? '');
  const [permissions, setPermissions] = useState(() => addedPermissions(role));
  const name = typedName.trim();
  const action = async () => {
    const description = text.trim();
    const body = { permissions, ...(description === '' ? {} : { description }) };
    await call('putProjectRole', { params: { role: name }, body });
    onSaved();
  };
  // The request would replace that role.
  const taken = role === undefined && existing.some((each) => each.name === name) ? t('taken') : undefined;
  return (
    <ActionDialog
      isForm
      title={role === undefined ? t('add') : t('editOf', { name })}
      description={t('text')}
      confirm={p('save')}
      blocked={name === '' ? p('nameMissing') : taken}
      action={action}
      onClose={onClose}
    >
      {role === undefined ? (
        <TextField
          label={c('name')}
          error={taken}
          example="support"
          mono
          autoFocus
          autoCapitalize="none"
          value={typedName}
          onChange={setName}
        />
      ) : null}
      <TextField label={p('description')} value={text} onChange={setText} />
      <fieldset className="space-y-1">
        <legend className="mb-1 font-medium">{t('permissions')}</legend>
        {ROLE_PERMISSIONS.map((permission) => (
          <Checkbox
            key={permission}
            label={r(`permissions.${permission}`)}
            checked={permissions.includes(permission)}
            onChange={(isChecked) =>
              setPermissions((old) =>
                isChecked ? [...old, permission] : old.filter((each) => each !== permission),
              )
            }
          />
        ))}
      </fieldset>
    </ActionDialog>
  );
}
