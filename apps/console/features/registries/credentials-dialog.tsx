'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { RegistryLoginView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { Field, TextField, TextInput } from '../../ui/controls/field.tsx';
import { SelectField } from '../../ui/controls/select-field.tsx';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { parseScope } from './registry-scope.ts';

const METHODS = ['password', 'helper'] as const;

interface CredentialsDialogProps {
  /** Initial registry address. */
  readonly scope: string;
  /** Existing credentials cannot move to another registry. */
  readonly editing: Pick<RegistryLoginView, 'username' | 'helper' | 'projects'> | undefined;
  readonly onClose: () => void;
  readonly onSaved: () => void;
}

/** Dialog that sets or replaces the cluster's credentials for a registry. */
export function CredentialsDialog({ scope, editing, onClose, onSaved }: CredentialsDialogProps) {
  const { username = '', helper = '' } = editing ?? {};
  const t = useTranslations('registries');
  const [address, setAddress] = useState(scope);
  const [method, setMethod] = useState<(typeof METHODS)[number]>(helper === '' ? 'password' : 'helper');
  const [user, setUser] = useState(username);
  const [password, setPassword] = useState('');
  const [program, setProgram] = useState(helper);
  const [projects, setProjects] = useState(editing?.projects?.join(', ') ?? '');
  const action = async () => {
    await call('createRegistryLogin', {
      body: {
        ...parseScope(address),
        projects: projects.match(/[^\s,]+/g) ?? [],
        ...(method === 'helper'
          ? { helper: program.trim().replace(/^docker-credential-/, '') }
          : { credentials: { username: user.trim(), password } }),
      },
    });
    onSaved();
  };
  const missing =
    address.trim() === ''
      ? t('addressMissing')
      : method === 'helper'
        ? program.trim() === ''
          ? t('helperMissing')
          : undefined
        : user.trim() === '' || password === ''
          ? t('passwordMissing')
          : undefined;
  return (
    <ActionDialog
      isForm
      title={scope === '' ? t('add') : t('setTitle', { scope })}
      description={t('setText')}
      confirm={t('save')}
      blocked={missing}
      action={action}
      onClose={onClose}
    >
      <TextField
        label={t('registry')}
        hint={t('addressHint')}
        mono
        autoFocus={scope === ''}
        example="registry.example.com"
        path="registry repositories"
        readOnly={editing !== undefined}
        value={address}
        onChange={setAddress}
      />
      <SelectField
        label={t('method')}
        hint={t(`methodText.${method}`)}
        value={method}
        values={METHODS}
        name={(each) => t(`methods.${each}`)}
        onChange={setMethod}
      />
      {method === 'helper' ? (
        <Field label={t('helper')} path="helper" value={program}>
          {(control) => (
            <span className="flex items-center gap-1">
              <code className="text-muted">docker-credential-</code>
              <TextInput
                {...control}
                mono
                example="ecr-login"
                value={program}
                onChange={(event) => setProgram(event.target.value)}
              />
            </span>
          )}
        </Field>
      ) : (
        <div className="grid gap-4 sm:grid-cols-2">
          <TextField
            label={t('username')}
            autoFocus={scope !== '' && username === ''}
            value={user}
            onChange={setUser}
          />
          <TextField
            label={t('password')}
            type="password"
            autoComplete="new-password"
            autoFocus={username !== ''}
            value={password}
            onChange={setPassword}
          />
        </div>
      )}
      <TextField
        label={t('projects')}
        hint={t('projectsHint')}
        mono
        example="staging, production"
        path="projects"
        value={projects}
        onChange={setProjects}
      />
    </ActionDialog>
  );
}
