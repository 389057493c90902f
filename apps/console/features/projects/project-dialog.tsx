'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { ProjectView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { TextField } from '../../ui/controls/field.tsx';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { useSession } from '../session/session.tsx';

interface ProjectDialogProps {
  /** Undefined for a new project. */
  readonly project?: ProjectView;
  readonly onClose: () => void;
}

/** Dialog that creates a project or changes its description. */
export function ProjectDialog({ project, onClose }: ProjectDialogProps) {
  const t = useTranslations('projects');
  const c = useTranslations('common');
  const { reloadAccess } = useSession();
  const [name, setName] = useState(project?.name ?? '');
  const [text, setText] = useState(project?.description ?? '');
  const action = async () => {
    const description = text.trim();
    await (project === undefined
      ? call('createProject', { body: { name: name.trim(), ...(description === '' ? {} : { description }) } })
      : call('patchProject', { params: { project: name }, body: { description } }));
    await reloadAccess();
  };
  return (
    <ActionDialog
      isForm
      title={project === undefined ? t('create') : t('editTitle', { name })}
      confirm={project === undefined ? c('create') : t('save')}
      blocked={name.trim() === '' ? t('nameMissing') : undefined}
      action={action}
      onClose={onClose}
    >
      {project === undefined ? (
        <TextField
          label={c('name')}
          hint={t('nameHint')}
          example="staging"
          mono
          autoFocus
          autoCapitalize="none"
          value={name}
          onChange={setName}
        />
      ) : null}
      <TextField label={t('description')} autoFocus={project !== undefined} value={text} onChange={setText} />
    </ActionDialog>
  );
}
