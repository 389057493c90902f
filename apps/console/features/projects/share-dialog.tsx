'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { Share } from '@skep/model';
import { qualifiedName } from '@skep/model/project-names';

import { call } from '../../api/call.ts';
import { TextField } from '../../ui/controls/field.tsx';
import { SelectField } from '../../ui/controls/select-field.tsx';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';

const KINDS = ['network', 'secret', 'config'] as const;

interface ShareDialogProps {
  readonly project: string;
  /** Undefined for a new share. */
  readonly share: Share | undefined;
  readonly existing: readonly Share[];
  readonly onSaved: () => void;
  readonly onClose: () => void;
}

/** Dialog that shares an object. The projects are typed, because the user may have no role in them. */
export function ShareDialog({ project, share, existing, onSaved, onClose }: ShareDialogProps) {
  const t = useTranslations('projects.shares');
  const p = useTranslations('projects');
  const c = useTranslations('common');
  const [kind, setKind] = useState(share?.kind ?? 'network');
  const [typedName, setName] = useState(share?.name ?? '');
  const [list, setList] = useState(share?.projects.join(', ') ?? '');
  const name = typedName.trim();
  const typed = list.split(/[\s,]+/).filter((each) => each !== '');
  const action = async () => {
    // Sharing an object again must not take it from the projects that have it.
    const earlier = existing.find((each) => each.kind === kind && each.name === qualifiedName(project, name));
    const projects = [...new Set([...(share === undefined ? (earlier?.projects ?? []) : []), ...typed])];
    await call('putShare', {
      params: { project, kind, name },
      body: { projects, expected: (share ?? earlier)?.projects ?? [] },
    });
    onSaved();
  };
  const noProjects = typed.length === 0 ? t('projectsMissing') : undefined;
  return (
    <ActionDialog
      isForm
      title={share === undefined ? t('add') : t('editOf', { name })}
      description={t(`risks.${kind}`)}
      confirm={p('save')}
      blocked={name === '' ? p('nameMissing') : noProjects}
      action={action}
      onClose={onClose}
    >
      {share === undefined ? (
        <>
          <SelectField
            label={t('kind')}
            value={kind}
            values={KINDS}
            name={(each) => t(`kinds.${each}`)}
            onChange={setKind}
          />
          <TextField label={c('name')} mono autoFocus value={typedName} onChange={setName} />
        </>
      ) : null}
      <TextField
        label={p('title')}
        hint={t('projectsHint')}
        mono
        autoCapitalize="none"
        value={list}
        onChange={setList}
      />
    </ActionDialog>
  );
}
