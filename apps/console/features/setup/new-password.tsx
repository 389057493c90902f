'use client';

import { useState, type ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import { Checkbox, TextField } from '../../ui/controls/field.tsx';
import { PASSWORD_LENGTH_MIN } from '../session/password-length.ts';

interface NewPassword {
  readonly password: string;
  /** Number of characters below the minimum length. */
  readonly missing: number;
  readonly fields: ReactNode;
}

/** Returns the fields for choosing a password, with live feedback on its length. */
export function useNewPassword(): NewPassword {
  const t = useTranslations('session');
  const [password, setPassword] = useState('');
  const [isShown, setShown] = useState(false);
  const missing = Math.max(0, PASSWORD_LENGTH_MIN - password.length);
  return {
    password,
    missing,
    fields: (
      <>
        <TextField
          label={t('password')}
          hint={
            password === ''
              ? t('passwordHint')
              : missing > 0
                ? t('charactersMissing', { count: missing })
                : t('longEnough')
          }
          name="password"
          type={isShown ? 'text' : 'password'}
          autoComplete="new-password"
          required
          autoFocus
          value={password}
          onChange={setPassword}
        />
        <Checkbox label={t('show')} checked={isShown} onChange={setShown} />
      </>
    ),
  };
}
