'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { BodyOf, ClusterRow } from '@skep/contract';

import { useSyncedCall } from '../../api/call.ts';
import { Checkbox, TextField } from '../../ui/controls/field.tsx';
import { ActionDialog, type ActionDialogProps } from '../../ui/dialogs/action-dialog.tsx';
import { readEdits, settingInputs, type SettingGroup } from './setting-inputs.ts';

interface SettingsDialogProps extends Pick<ActionDialogProps, 'title' | 'onClose' | 'children'> {
  /** Only the changed fields, so that concurrent changes are preserved. */
  readonly patch: BodyOf<'patchCluster'>;
  readonly invalidCount: number;
}

/** A form that saves cluster settings. */
export function SettingsDialog({ patch, invalidCount, ...dialog }: SettingsDialogProps) {
  const t = useTranslations('cluster');
  const syncedCall = useSyncedCall();
  const action = () => syncedCall('patchCluster', { body: patch });
  const unchanged = Object.keys(patch).length === 0 ? t('unchanged') : undefined;
  const blocked = invalidCount > 0 ? t('invalidFields', { count: invalidCount }) : unchanged;
  return <ActionDialog {...dialog} isForm confirm={t('save')} blocked={blocked} action={action} />;
}

interface GroupDialogProps extends Pick<ActionDialogProps, 'title' | 'onClose'> {
  readonly group: SettingGroup;
  readonly cluster: ClusterRow;
}

export function GroupDialog({ group, cluster, ...dialog }: GroupDialogProps) {
  const t = useTranslations('cluster');
  const inputs = settingInputs(cluster, t)[group];
  const [edits, setEdits] = useState<Readonly<Record<string, string>>>({});
  const { patch, invalid } = readEdits(inputs, edits);
  return (
    <SettingsDialog {...dialog} patch={patch} invalidCount={invalid.length}>
      {group === 'reservation' ? <p>{t('reservation.text')}</p> : null}
      {inputs.map(({ path, label, hint, error = hint, text, type }) => {
        const value = edits[path] ?? text;
        const onChange = (typed: string | boolean) => setEdits({ ...edits, [path]: String(typed) });
        const message = typeof error === 'string' ? error : error(value);
        const field = { path, label, hint, onChange, error: invalid.includes(path) ? message : undefined };
        return type === 'checkbox' ? (
          <Checkbox key={path} {...field} checked={value === 'true'} />
        ) : (
          <TextField
            key={path}
            {...field}
            mono
            autoCapitalize="none"
            inputMode={type === 'number' ? 'decimal' : 'text'}
            className={type === 'long' ? '' : 'max-w-32'}
            isDirty={value !== text}
            value={value}
          />
        );
      })}
    </SettingsDialog>
  );
}
