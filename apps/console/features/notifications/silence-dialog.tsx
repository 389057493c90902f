'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { SilenceMatcher } from '@skep/model';

import { call } from '../../api/call.ts';
import { Checkbox, TextField } from '../../ui/controls/field.tsx';
import { SelectField } from '../../ui/controls/select-field.tsx';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { useDuration } from '../../ui/format/quantity.tsx';

const HOUR_MS = 3_600_000;
const DURATIONS_MS = [0.25, 1, 4, 12, 24, 72, 168, 720].map((hours) => String(hours * HOUR_MS));
const FIELDS = ['subject', 'stack', 'code'] as const;
const EXAMPLES = { subject: 'worker-3', stack: 'shop', code: 'service.down' } as const;

interface SilenceDialogProps {
  readonly initial?: SilenceMatcher;
  readonly onClose: () => void;
  readonly onSaved?: () => void;
}

export function SilenceDialog({ initial, onClose, onSaved }: SilenceDialogProps) {
  const t = useTranslations('silences');
  const duration = useDuration();
  const [fields, setFields] = useState(initial ?? {});
  const [isAll, setAll] = useState(false);
  const [durationMs, setDurationMs] = useState(HOUR_MS);
  const [reason, setReason] = useState('');
  const entries = FIELDS.map((key) => [key, fields[key]?.trim() ?? ''] as const).filter(
    ([, text]) => text !== '',
  );
  const action = async () => {
    const kind = fields.subject === initial?.subject ? initial?.kind : undefined;
    const match = isAll ? { all: true as const } : { kind, ...Object.fromEntries(entries) };
    await call('createSilence', { body: { match, durationMs, reason } });
    onSaved?.();
  };
  const reasonProblem = reason.trim() === '' ? t('reasonMissing') : undefined;
  return (
    <ActionDialog
      isForm
      title={t('create')}
      confirm={t('confirm')}
      blocked={isAll || entries.length > 0 ? reasonProblem : t('matchMissing')}
      action={action}
      onClose={onClose}
    >
      <TextField label={t('reason')} autoFocus value={reason} onChange={setReason} />
      <SelectField
        label={t('duration')}
        hint={t('durationHint')}
        value={String(durationMs)}
        values={DURATIONS_MS}
        name={(each) => duration(Number(each))}
        onChange={(each) => setDurationMs(Number(each))}
      />
      <Checkbox label={t('allLabel')} checked={isAll} onChange={setAll} />
      {isAll ? null : (
        <>
          <p className="text-muted">{t('matchHint')}</p>
          {FIELDS.map((key) => (
            <TextField
              key={key}
              label={t(`fields.${key}`)}
              mono
              example={EXAMPLES[key]}
              value={fields[key] ?? ''}
              onChange={(text) => setFields({ ...fields, [key]: text })}
            />
          ))}
        </>
      )}
    </ActionDialog>
  );
}
