'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import { useRows } from '../../live/live.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { CopyField } from '../../ui/controls/copy.tsx';
import { TextField } from '../../ui/controls/field.tsx';
import { SelectField } from '../../ui/controls/select-field.tsx';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { Dialog } from '../../ui/dialogs/dialog.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { useMe } from '../session/session.tsx';
import { curlCommand, saveCaCommand } from './curl.ts';
import { ROLES, type Role } from './permissions.ts';

const DAYS = [7, 30, 90, 365] as const;

/** Dialog that creates an API token and shows it once. */
export function CreateToken({ onClose }: { readonly onClose: () => void }) {
  const t = useTranslations('tokens');
  const c = useTranslations('common');
  const shell = useTranslations('shell');
  const me = useMe();
  const [name, setName] = useState('');
  const [role, setRole] = useState<Role>('viewer');
  const [days, setDays] = useState(90);
  const [token, setToken] = useState<string>();
  const cluster = useRows('cluster')[0];
  const action = useMutation(async () => {
    const created = await call('createToken', { body: { name: name.trim(), role, days } });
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
        label={t('role')}
        hint={t(`roleText.${role}`)}
        value={role}
        values={allowed}
        name={(each) => shell(`roles.${each}`)}
        onChange={setRole}
      />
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
