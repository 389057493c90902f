'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { QuotaView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { TextAreaField, TextField } from '../../ui/controls/field.tsx';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { FIELD_NAMES, QUOTA_FIELDS, parseField, textOf, withEdits, type QuotaEdits } from './quota-form.ts';

interface QuotaDialogProps {
  readonly view: QuotaView;
  readonly onClose: () => void;
  readonly onSaved: () => void;
}

export function QuotaDialog({ view, onClose, onSaved }: QuotaDialogProps) {
  const t = useTranslations('quota');
  const [edits, setEdits] = useState<QuotaEdits>({});
  const { project, quota, etag } = view;
  const action = async () => {
    await call('setProjectQuota', { params: { project }, body: { quota: withEdits(quota, edits), etag } });
    onSaved();
  };
  const invalid = FIELD_NAMES.filter((field) => Number.isNaN(parseField(field, edits[field] ?? '')));
  return (
    <ActionDialog
      isForm
      title={t('editTitle', { project })}
      confirm={t('save')}
      blocked={invalid.length > 0 ? t('hasInvalid') : undefined}
      action={action}
      onClose={onClose}
    >
      <p className="text-muted">{t('editText')}</p>
      <div className="grid gap-3 sm:grid-cols-2">
        {FIELD_NAMES.map((field) => {
          const [kind, , example] = QUOTA_FIELDS[field];
          const props = {
            label: t(`fields.${field}`),
            example,
            value: edits[field] ?? textOf(quota, field),
            error: invalid.includes(field) ? t('invalid', { example }) : undefined,
            onChange: (text: string) => setEdits((old) => ({ ...old, [field]: text })),
          };
          return kind === 'keys' ? (
            <TextAreaField key={field} {...props} rows={4} hint={t('keysHint')} className="sm:col-span-2" />
          ) : (
            <TextField key={field} {...props} mono />
          );
        })}
      </div>
    </ActionDialog>
  );
}
