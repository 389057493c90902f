'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { DEFAULT_PROJECT } from '@skep/model/project-names';

import { call } from '../../api/call.ts';
import { useProjectSelection } from '../../api/project.ts';
import { useMutation } from '../../api/use-request.ts';
import { useRows } from '../../live/live.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { CopyField } from '../../ui/controls/copy.tsx';
import { TextField } from '../../ui/controls/field.tsx';
import { SelectField } from '../../ui/controls/select-field.tsx';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { Dialog } from '../../ui/dialogs/dialog.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { useMe, useProjects } from '../session/session.tsx';
import { curlCommand, saveCaCommand } from './curl.ts';
import { ROLES, type Role } from './permissions.ts';
import { ProjectRoleField } from './project-role-field.tsx';

const DAYS = [7, 30, 90, 365] as const;

/** Dialog that creates an API token and shows it once. */
export function CreateToken({ onClose }: { readonly onClose: () => void }) {
  const t = useTranslations('tokens');
  const c = useTranslations('common');
  const shell = useTranslations('shell');
  const me = useMe();
  const [name, setName] = useState('');
  const [role, setRole] = useState<Role>('viewer');
  const projects = useProjects().map((each) => each.name);
  const { selected } = useProjectSelection();
  const isMember = me?.isProjectMember === true;
  const isSelectedUsable = projects.includes(selected) && (isMember || selected !== DEFAULT_PROJECT);
  const firstChoice = isMember ? (projects[0] ?? '') : '';
  // An empty string means the cluster and the default project.
  const [project, setProject] = useState(isSelectedUsable ? selected : firstChoice);
  const [projectRole, setProjectRole] = useState('viewer');
  const [typedStack, setStack] = useState('');
  const stack = project === '' ? '' : typedStack.trim();
  const [days, setDays] = useState(90);
  const [token, setToken] = useState<string>();
  const cluster = useRows('cluster')[0];
  const action = useMutation(async () => {
    const limit = stack === '' ? { project, role: projectRole } : { project, role: 'deployer', stack };
    const created = await call('createToken', {
      body: { name: name.trim(), days, ...(project === '' ? { role } : limit) },
    });
    setToken(created.token);
  });
  const allowed = ROLES.slice(0, ROLES.indexOf(me?.role ?? 'viewer') + 1);
  if (token !== undefined) {
    const caCommand = saveCaCommand(window.location.origin, cluster?.ca.certificatePem);
    return (
      <Dialog
        onClose={onClose}
        isModal
        title={t('createdTitle', { name })}
        footer={
          <Button tone="primary" onClick={onClose}>
            {t('tokenSaved')}
          </Button>
        }
      >
        <div className="space-y-3">
          <Banner tone="warn">{t('once')}</Banner>
          <CopyField label={t('copyToken')} text={token} />
          <CopyField
            hasVisibleLabel
            label={t('exampleRequest')}
            text={curlCommand(window.location.origin, '/services', [`-H "Authorization: Bearer ${token}"`])}
          />
          {caCommand === undefined ? null : (
            <CopyField
              hasVisibleLabel
              label={t('saveCa')}
              text={caCommand}
              shown={caCommand.replace(/\n[^]*/, ' …')}
            />
          )}
        </div>
      </Dialog>
    );
  }
  return (
    <ActionDialog
      isForm
      title={t('create')}
      confirm={c('create')}
      blocked={name.trim() === '' ? t('nameMissing') : undefined}
      action={action}
      onClose={onClose}
    >
      <TextField label={c('name')} hint={t('nameHint')} autoFocus value={name} onChange={setName} />
      <SelectField
        label={t('limit')}
        value={project}
        values={isMember && projects.length > 0 ? projects : ['', ...projects]}
        name={(each) => (each === '' ? t('noLimit') : t('limitTo', { project: each }))}
        onChange={setProject}
      />
      {project === '' ? (
        <SelectField
          label={t('role')}
          hint={t(`roleText.${role}`)}
          value={role}
          values={allowed}
          name={(each) => shell(`roles.${each}`)}
          onChange={setRole}
        />
      ) : (
        <>
          <TextField label={t('stack')} hint={t('stackHint')} mono value={typedStack} onChange={setStack} />
          {stack === '' ? <ProjectRoleField value={projectRole} onChange={setProjectRole} /> : null}
        </>
      )}
      <SelectField
        label={t('lifetime')}
        value={days}
        values={DAYS}
        name={(count) => t('days', { count })}
        onChange={setDays}
      />
    </ActionDialog>
  );
}
