'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { FailoverSettings } from '@skep/model';

import { Checkbox, TextField } from '../../ui/controls/field.tsx';
import { durationInput } from './duration-input.ts';
import { DELAY_FIELDS, parseDelay, type DelayField } from './failover-form.ts';
import { SettingsDialog } from './settings-dialog.tsx';

export function FailoverSettingsDialog({
  settings,
  onClose,
}: {
  readonly settings: FailoverSettings;
  readonly onClose: () => void;
}) {
  const t = useTranslations('cluster.failover');
  const [edits, setEdits] = useState<Partial<Record<DelayField, string>>>({});
  const [networkVolumes, setNetworkVolumes] = useState<boolean>();
  const delays = Object.entries(edits).map(([name, text]) => [name, parseDelay(text)] as const);
  const invalid = delays.filter(([, value]) => value === undefined).map(([name]) => name);
  return (
    <SettingsDialog
      title={t('title')}
      patch={{ failover: { ...Object.fromEntries(delays), networkVolumes } }}
      isUnchanged={delays.length === 0 && networkVolumes === undefined}
      invalidCount={invalid.length}
      onClose={onClose}
    >
      {DELAY_FIELDS.map((name) => (
        <TextField
          key={name}
          label={t(name)}
          hint={t(`hints.${name}`)}
          error={invalid.includes(name) ? t('invalidDelay') : undefined}
          isDirty={edits[name] !== undefined}
          mono
          autoCapitalize="none"
          className="max-w-32"
          value={edits[name] ?? durationInput(settings[name])}
          onChange={(text) => setEdits({ ...edits, [name]: text })}
        />
      ))}
      <Checkbox
        label={t('networkVolumes')}
        hint={t('hints.networkVolumes')}
        checked={networkVolumes ?? settings.networkVolumes}
        onChange={setNetworkVolumes}
      />
    </SettingsDialog>
  );
}
