'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { useAction } from '../../api/use-call.ts';
import { useSettled } from '../../live/live.tsx';
import { Checkbox } from '../../ui/controls/field.tsx';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { HOST_RIGHTS, givenRights, type Rules } from './may-do.ts';

interface RightsDialogProps {
  readonly rights: Rules['deployerPermissions'];
  readonly onClose: () => void;
}

/** Dialog that grants or revokes the host permissions of deployers. */
export function RightsDialog({ rights, onClose }: RightsDialogProps) {
  const t = useTranslations('roles');
  const settled = useSettled();
  const [chosen, setChosen] = useState(givenRights(rights));
  const action = useAction(async () => {
    const { rev } = await call('patchCluster', { body: { deployerPermissions: chosen } });
    await settled(rev);
    onClose();
  });
  return (
    <ActionDialog
      title={t('rights')}
      description={t('rightsKeep')}
      confirm={t('save')}
      action={action}
      command={`swarm update --deployer-permissions ${chosen.length === 0 ? 'none' : chosen.join(',')}`}
      onClose={onClose}
    >
      {HOST_RIGHTS.map((right) => (
        <Checkbox
          key={right}
          label={t(`may.${right}`)}
          hint={t(`risk.${right}`)}
          checked={chosen.includes(right)}
          onChange={(isGiven) => {
            setChosen(HOST_RIGHTS.filter((each) => (each === right ? isGiven : chosen.includes(each))));
          }}
        />
      ))}
    </ActionDialog>
  );
}
