'use client';

import { useTranslations } from 'use-intl';

import { useBackGuard, useLeaveGuard } from '../../../ui/browser/leave-guard.ts';
import { Button } from '../../../ui/controls/button.tsx';
import { CopyField } from '../../../ui/controls/copy.tsx';
import { Dialog } from '../../../ui/dialogs/dialog.tsx';
import { Banner } from '../../../ui/layout/panel.tsx';

export interface DeployedStack {
  readonly name: string;
  readonly passwords: readonly { readonly label: string; readonly text: string }[];
}

/** Dialog that shows the passwords of a deployed template. They cannot be read back afterwards. */
export function DeployedPasswords({
  name,
  passwords,
  onClose,
}: DeployedStack & { readonly onClose: () => void }) {
  const t = useTranslations('templates');
  useLeaveGuard(true);
  useBackGuard(true);
  return (
    <Dialog
      isModal
      title={t('deployed', { name })}
      onClose={onClose}
      footer={
        <Button tone="primary" onClick={onClose}>
          {t('passwordSaved')}
        </Button>
      }
    >
      <div className="space-y-3">
        <Banner tone="warn">{t('passwordOnce')}</Banner>
        {passwords.map((password) => (
          <CopyField key={password.label} hasVisibleLabel {...password} />
        ))}
      </div>
    </Dialog>
  );
}
