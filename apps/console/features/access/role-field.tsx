'use client';

import { useTranslations } from 'use-intl';

import { TextAreaField } from '../../ui/controls/field.tsx';
import { SelectField } from '../../ui/controls/select-field.tsx';
import { USER_ROLES } from './permissions.ts';
import type { ClusterRole } from './users.ts';

interface FieldProps<T> {
  readonly value: T;
  readonly onChange: (value: T) => void;
}

export function RoleField({ value, onChange }: FieldProps<ClusterRole>) {
  const t = useTranslations('access');
  const tokens = useTranslations('tokens');
  const shell = useTranslations('shell');
  return (
    <SelectField<ClusterRole>
      label={t('role')}
      hint={tokens(`roleText.${value}`)}
      value={value}
      values={['none', ...USER_ROLES]}
      name={(role) => shell(`roles.${role}`)}
      onChange={onChange}
    />
  );
}

/** One group per line, because the name of a group can contain commas and spaces. */
export function GroupsField(props: FieldProps<string>) {
  const t = useTranslations('access');
  return <TextAreaField label={t('groups')} hint={t('groupsHint')} rows={2} {...props} />;
}
