'use client';

import { useTranslations } from 'use-intl';

import type { BodyOf } from '@skep/contract';

import { useSyncedCall } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import { ActionDialog, type ActionDialogProps } from '../../ui/dialogs/action-dialog.tsx';

interface SettingsDialogProps extends Pick<ActionDialogProps, 'title' | 'onClose' | 'children'> {
  /** Only the changed fields, so that concurrent changes are preserved. */
  readonly patch: BodyOf<'patchCluster'>;
  readonly isUnchanged: boolean;
  readonly invalidCount: number;
}

/** A form that saves cluster settings. */
export function SettingsDialog({ patch, isUnchanged, invalidCount, ...dialog }: SettingsDialogProps) {
  const t = useTranslations('cluster');
  const syncedCall = useSyncedCall();
  const action = useMutation(async () => {
    await syncedCall('patchCluster', { body: patch });
    dialog.onClose();
  });
  const unchanged = isUnchanged ? t('unchanged') : undefined;
  const blocked = invalidCount > 0 ? t('invalidFields', { count: invalidCount }) : unchanged;
  return <ActionDialog {...dialog} isForm confirm={t('save')} blocked={blocked} action={action} />;
}
