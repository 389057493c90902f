'use client';

import { useTranslations } from 'use-intl';

import { SelectField } from '../../ui/controls/select-field.tsx';
import { USER_ROLES, type UserRole } from './permissions.ts';

interface RoleFieldProps {
  readonly value: UserRole;
  readonly onChange: (role: UserRole) => void;
}

export function RoleField({ value, onChange }: RoleFieldProps) {
  const t = useTranslations('access');
  const tokens = useTranslations('tokens');
  const shell = useTranslations('shell');
  return (
    <SelectField
      label={t('role')}
      hint={tokens(`roleText.${value}`)}
      value={value}
      values={USER_ROLES}
      name={(role) => shell(`roles.${role}`)}
      onChange={onChange}
    />
  );
}
