'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { AlertThresholds } from '@skep/model';

import { TextField } from '../../ui/controls/field.tsx';
import { PERCENT_FIELDS, parseAlertField, unitOf, type AlertField } from './alert-form.ts';
import { SettingsDialog } from './settings-dialog.tsx';

const FIELDS = [...PERCENT_FIELDS, 'durationMs'] as const;

export function AlertDialog({
  thresholds,
  onClose,
}: {
  readonly thresholds: AlertThresholds;
  readonly onClose: () => void;
}) {
  const t = useTranslations('cluster.alerts');
  const [edits, setEdits] = useState<Partial<Record<AlertField, string>>>({});
  const changes = FIELDS.filter((name) => edits[name] !== undefined).map(
    (name) => [name, parseAlertField(name, edits[name] ?? '')] as const,
  );
  const invalid = changes.filter(([, value]) => value === undefined).map(([name]) => name);
  return (
    <SettingsDialog
      title={t('title')}
      patch={{ alertThresholds: Object.fromEntries(changes) }}
      isUnchanged={changes.length === 0}
      invalidCount={invalid.length}
      onClose={onClose}
    >
      {FIELDS.map((name) => {
        const range =
          name === 'durationMs' || name === 'diskPercent' ? t(`ranges.${name}`) : t('ranges.other');
        return (
          <TextField
            key={name}
            label={t(name)}
            hint={range}
            error={invalid.includes(name) ? range : undefined}
            isDirty={edits[name] !== undefined}
            mono
            inputMode="numeric"
            className="max-w-32"
            value={edits[name] ?? String(thresholds[name] / unitOf(name))}
            onChange={(text) => setEdits({ ...edits, [name]: text })}
          />
        );
      })}
    </SettingsDialog>
  );
}
