'use client';

import { useTranslations } from 'use-intl';

import type { BackupScheduleView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import { useForm } from '../../ui/controls/use-form.ts';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { DestinationFields } from './schedule-fields.tsx';
import { destinationFormOf, destinationOf, missingDestinationField } from './schedule-form.ts';

interface SecondaryDialogProps {
  readonly destination: BackupScheduleView['secondaryDestination'];
  readonly onClose: () => void;
  readonly onSaved: () => void;
}

export function SecondaryDialog({ destination, onClose, onSaved }: SecondaryDialogProps) {
  const t = useTranslations('backups');
  const state = useForm(() => destinationFormOf(destination));
  const action = useMutation(async () => {
    await call('putSecondaryBackupDestination', { body: { destination: destinationOf(state.form) } });
    onSaved();
    onClose();
  });
  const missing = missingDestinationField(state.form);
  return (
    <ActionDialog
      isForm
      width="wide"
      title={t('secondary')}
      description={t('secondaryText')}
      confirm={action.isBusy ? t('testing') : t('save')}
      blocked={missing === undefined ? undefined : t(`missing.${missing}`)}
      action={action}
      onClose={onClose}
    >
      <DestinationFields {...state} hasKey={destination?.type === 's3'} />
    </ActionDialog>
  );
}
