'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { SecondFactorPolicy } from '@skep/model/second-factor';

import { call } from '../../api/call.ts';
import { SelectField } from '../../ui/controls/select-field.tsx';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { Banner } from '../../ui/layout/panel.tsx';

const POLICIES: readonly SecondFactorPolicy[] = ['off', 'admins', 'all'];

export function PolicyDialog({
  current,
  onClose,
}: {
  readonly current: SecondFactorPolicy;
  readonly onClose: () => void;
}) {
  const t = useTranslations('secondFactor');
  const [policy, setPolicy] = useState(current);
  const action = async () => {
    // The change can end this session, so the live state may not get it before the next sign-in.
    await call('patchCluster', { body: { requireSecondFactor: policy } });
  };
  return (
    <ActionDialog
      title={t('title')}
      confirm={t('changePolicy')}
      command={`swarm update --require-second-factor ${policy}`}
      action={action}
      onClose={onClose}
    >
      <SelectField
        label={t('policy')}
        value={policy}
        values={POLICIES}
        name={(each) => t(`policies.${each}`)}
        onChange={setPolicy}
      />
      {policy === 'off' ? null : <Banner tone="warn">{t('policyWarning')}</Banner>}
    </ActionDialog>
  );
}
