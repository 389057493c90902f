'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { AlertThresholds } from '@skep/model';

import { useSyncedCall } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import { TextField } from '../../ui/controls/field.tsx';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { PERCENT_FIELDS, parseAlertField, unitOf, type AlertField } from './alert-form.ts';

const FIELDS = [...PERCENT_FIELDS, 'durationMs'] as const;

export function AlertDialog({
  thresholds,
  onClose,
}: {
  readonly thresholds: AlertThresholds;
  readonly onClose: () => void;
}) {
  const t = useTranslations('cluster.alerts');
  const c = useTranslations('cluster');
  const syncedCall = useSyncedCall();
  const [edits, setEdits] = useState<Partial<Record<AlertField, string>>>({});
  const changes = FIELDS.filter((name) => edits[name] !== undefined).map(
    (name) => [name, parseAlertField(name, edits[name] ?? '')] as const,
  );
  const invalid = changes.filter(([, value]) => value === undefined).map(([name]) => name);
  const action = useMutation(async () => {
    await syncedCall('patchCluster', { body: { alertThresholds: Object.fromEntries(changes) } });
    onClose();
  });
  const unchanged = changes.length === 0 ? c('unchanged') : undefined;
  return (
    <ActionDialog
      isForm
      title={t('title')}
      confirm={c('save')}
      blocked={invalid.length > 0 ? c('invalidFields', { count: invalid.length }) : unchanged}
      action={action}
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
    </ActionDialog>
  );
}
