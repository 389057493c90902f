'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { RoleBindingView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { TextField } from '../../ui/controls/field.tsx';
import { SelectField } from '../../ui/controls/select-field.tsx';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { ProjectRoleField } from '../access/project-role-field.tsx';

const KINDS = ['user', 'group', 'token'] as const;

interface BindingDialogProps {
  readonly project: string;
  /** Undefined for a new binding. */
  readonly binding: RoleBindingView | undefined;
  readonly onSaved: () => void;
  readonly onClose: () => void;
}

/** Dialog that gives a user, group or token a role in a project. */
export function BindingDialog({ project, binding, onSaved, onClose }: BindingDialogProps) {
  const t = useTranslations('projects.bindings');
  const p = useTranslations('projects');
  const c = useTranslations('common');
  const [kind, setKind] = useState(binding?.kind ?? 'user');
  const [name, setName] = useState('');
  const [role, setRole] = useState(binding?.role ?? 'viewer');
  const subject = binding?.id ?? name.trim();
  const action = async () => {
    await call('putRoleBinding', { params: { project, kind, subject }, body: { role } });
    onSaved();
  };
  return (
    <ActionDialog
      isForm
      title={binding === undefined ? t('addTitle', { project }) : t('editOf', { name: binding.name })}
      confirm={p('save')}
      blocked={subject === '' ? p('nameMissing') : undefined}
      action={action}
      onClose={onClose}
    >
      {binding === undefined ? (
        <>
          <SelectField
            label={t('kind')}
            value={kind}
            values={KINDS}
            name={(each) => t(`kinds.${each}`)}
            onChange={setKind}
          />
          <TextField
            label={c('name')}
            hint={t(`hints.${kind}`)}
            autoFocus
            autoCapitalize="none"
            value={name}
            onChange={setName}
          />
        </>
      ) : null}
      <ProjectRoleField value={role} onChange={setRole} />
    </ActionDialog>
  );
}
