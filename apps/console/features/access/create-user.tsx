'use client';

import { useRef, useState } from 'react';
import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import { TextField } from '../../ui/controls/field.tsx';
import { useForm } from '../../ui/controls/use-form.ts';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import {
  PasswordLinkDialog,
  createPasswordLink,
  usePasswordSetup,
  type PasswordLink,
} from './password-setup.tsx';
import { ProjectRoleField } from './project-role-field.tsx';
import { GroupsField, RoleField } from './role-field.tsx';
import { parseGroups, type ClusterRole } from './users.ts';

interface CreateUserProps {
  /** Invites the user to this project only, with a link. */
  readonly project?: string;
  readonly onClose: () => void;
}

/** Dialog that creates a user with a role and a password or an invitation link. */
export function CreateUser({ project, onClose }: CreateUserProps) {
  const p = useTranslations('projects');
  const t = useTranslations('access');
  const c = useTranslations('common');
  const { form, field } = useForm({
    name: '',
    role: 'viewer' as ClusterRole,
    projectRole: 'viewer',
    groups: '',
  });
  const [link, setLink] = useState<PasswordLink>();
  const passwordSetup = usePasswordSetup();
  const name = form.name.trim();
  // If only a later request failed, a retry must not create the user again.
  const createdName = useRef<string>(undefined);
  const action = useMutation(async () => {
    if (createdName.current !== name) {
      const { password } = passwordSetup;
      const groups = parseGroups(form.groups);
      await call('createUser', {
        body: {
          name,
          role: project === undefined ? form.role : 'none',
          ...(groups.length === 0 ? {} : { groups }),
          ...(password === undefined ? {} : { password }),
        },
      });
      createdName.current = name;
    }
    if (project !== undefined) {
      const params = { project, kind: 'user', subject: name } as const;
      await call('putRoleBinding', { params, body: { role: form.projectRole } });
    }
    if (passwordSetup.password === undefined) {
      setLink(await createPasswordLink(name));
    } else {
      onClose();
    }
  });
  const missing = name === '' ? t('nameMissing') : passwordSetup.missing;
  if (link !== undefined) {
    return <PasswordLinkDialog link={link} onClose={onClose} />;
  }
  return (
    <ActionDialog
      isForm
      title={project === undefined ? t('create') : p('inviteTitle', { project })}
      description={project && p('inviteText')}
      confirm={project === undefined ? c('create') : t('createLink')}
      blocked={missing}
      action={action}
      onClose={onClose}
    >
      <TextField label={c('name')} hint={t('nameHint')} autoFocus autoCapitalize="none" {...field('name')} />
      {project === undefined ? (
        <>
          <RoleField {...field('role')} />
          <GroupsField {...field('groups')} />
          {passwordSetup.fields}
        </>
      ) : (
        <ProjectRoleField {...field('projectRole')} />
      )}
    </ActionDialog>
  );
}
