'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import { Button } from '../../ui/controls/button.tsx';
import { CopyField } from '../../ui/controls/copy.tsx';
import { TextField } from '../../ui/controls/field.tsx';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { ConfirmRemoval } from '../../ui/dialogs/confirm-removal.tsx';
import { Dialog } from '../../ui/dialogs/dialog.tsx';
import { Banner } from '../../ui/layout/panel.tsx';

/** Number of trailing key characters that the user retypes to confirm that the key was saved. */
const PROOF_LENGTH = 6;

interface LockDialogProps {
  readonly mode: 'on' | 'off' | 'show' | 'rotate';
  readonly onClose: () => void;
}

export function LockDialog({ mode, onClose }: LockDialogProps) {
  const t = useTranslations('cluster');
  if (mode !== 'off') {
    return <KeyDialog mode={mode} onClose={onClose} />;
  }
  return (
    <ConfirmRemoval
      title={t('lockTitles.off')}
      text={t('lockTexts.off')}
      command="swarm update --autolock=false"
      confirm={t('lockVerbs.off')}
      onClose={onClose}
      act={() => call('patchCluster', { body: { autoLockManagers: false } })}
    />
  );
}

async function fetchUnlockKey(mode: 'on' | 'show' | 'rotate'): Promise<string> {
  if (mode === 'on') {
    await call('patchCluster', { body: { autoLockManagers: true } });
  }
  const { unlockKey } = await call(mode === 'rotate' ? 'rotateUnlockKey' : 'getUnlockKey');
  return unlockKey ?? '';
}

/** Dialog that shows the unlock key. For a new key, the user must retype its last characters to confirm. */
function KeyDialog({ mode, onClose }: LockDialogProps & { readonly mode: 'on' | 'show' | 'rotate' }) {
  const t = useTranslations('cluster');
  const [key, setKey] = useState<string>();
  const [proof, setProof] = useState('');
  const action = useMutation(async () => {
    setKey(await fetchUnlockKey(mode));
  });
  if (key === undefined) {
    return (
      <ActionDialog
        title={t(`lockTitles.${mode}`)}
        description={t(`lockTexts.${mode}`)}
        confirm={t(`lockVerbs.${mode}`)}
        action={action}
        onClose={onClose}
      />
    );
  }
  const isConfirmed = mode === 'show' || proof.trim() === key.slice(-PROOF_LENGTH);
  return (
    <Dialog
      onClose={onClose}
      isModal
      title={t('key')}
      footer={
        <Button tone="primary" blocked={isConfirmed ? undefined : t('confirmKeyRequired')} onClick={onClose}>
          {t('keySaved')}
        </Button>
      }
    >
      <div className="space-y-4">
        <Banner tone="warn">{t('keyText')}</Banner>
        <CopyField label={t('key')} text={key} />
        {mode === 'show' ? null : (
          <TextField
            label={t('confirmKey', { count: PROOF_LENGTH })}
            hint={t('confirmKeyHint')}
            mono
            className="max-w-32"
            value={proof}
            onChange={setProof}
          />
        )}
      </div>
    </Dialog>
  );
}
