'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import { Field, TextField, TextInput } from '../../ui/controls/field.tsx';
import { SelectField } from '../../ui/controls/select-field.tsx';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { parseScope } from './registry-scope.ts';

const METHODS = ['password', 'helper'] as const;

interface CredentialsDialogProps {
  /** Initial registry address. */
  readonly scope: string;
  /** Existing credentials cannot move to another registry. */
  readonly isAddressFixed: boolean;
  readonly username: string;
  readonly helper: string;
  readonly onClose: () => void;
  readonly onSaved: () => void;
}

/** Dialog that sets or replaces the cluster's credentials for a registry. */
export function CredentialsDialog({
  scope,
  isAddressFixed,
  username,
  helper,
  onClose,
  onSaved,
}: CredentialsDialogProps) {
  const t = useTranslations('registries');
  const [address, setAddress] = useState(scope);
  const [method, setMethod] = useState<(typeof METHODS)[number]>(helper === '' ? 'password' : 'helper');
  const [user, setUser] = useState(username);
  const [password, setPassword] = useState('');
  const [program, setProgram] = useState(helper);
  const action = useMutation(async () => {
    await call('createRegistryLogin', {
      body: {
        ...parseScope(address),
        ...(method === 'helper'
          ? { helper: program.trim().replace(/^docker-credential-/, '') }
          : { credentials: { username: user.trim(), password } }),
      },
    });
    onSaved();
  });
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
        readOnly={isAddressFixed}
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
        <Field label={t('helper')}>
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
    </ActionDialog>
  );
}
