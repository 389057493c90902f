'use client';

import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { useQuery } from '../../api/use-request.ts';
import { SelectField } from '../../ui/controls/select-field.tsx';
import { BUILT_IN_ROLES, useRoleName } from '../session/use-projects.ts';

interface ProjectRoleFieldProps {
  readonly value: string;
  readonly onChange: (role: string) => void;
}

/** Selects a built-in or custom role for one project. */
export function ProjectRoleField({ value, onChange }: ProjectRoleFieldProps) {
  const t = useTranslations('projects');
  const access = useTranslations('access');
  const roleName = useRoleName();
  const { data, error } = useQuery('roles', (signal) => call('listProjectRoles', { signal }));
  const roles = data?.items ?? [];
  const builtIn = BUILT_IN_ROLES.find((role) => role === value);
  const description = roles.find(({ name }) => name === value)?.description;
  return (
    <SelectField
      label={access('role')}
      hint={builtIn === undefined ? description : t(`roleText.${builtIn}`)}
      error={error === undefined ? undefined : t('roles.failed')}
      value={value}
      values={[...new Set([...BUILT_IN_ROLES, ...roles.map(({ name }) => name), value])]}
      name={roleName}
      onChange={onChange}
    />
  );
}
