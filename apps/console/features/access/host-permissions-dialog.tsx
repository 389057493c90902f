'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { useSyncedCall } from '../../api/call.ts';
import { Checkbox } from '../../ui/controls/field.tsx';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { HOST_PERMISSIONS, type AccessRules } from './permissions.ts';

interface HostPermissionsDialogProps {
  readonly granted: AccessRules['deployerPermissions'];
  readonly onClose: () => void;
}

/** Dialog that grants or revokes the host permissions of deployers. */
export function HostPermissionsDialog({ granted, onClose }: HostPermissionsDialogProps) {
  const t = useTranslations('roles');
  const syncedCall = useSyncedCall();
  const [selected, setSelected] = useState(granted);
  const action = () => syncedCall('patchCluster', { body: { deployerPermissions: selected } });
  return (
    <ActionDialog
      title={t('hostPermissions')}
      description={t('hostPermissionsHint')}
      confirm={t('save')}
      action={action}
      command={`swarm update --deployer-permissions ${selected.length === 0 ? 'none' : selected.join(',')}`}
      onClose={onClose}
    >
      {HOST_PERMISSIONS.map((permission) => (
        <Checkbox
          key={permission}
          label={t(`permissions.${permission}`)}
          hint={t(`risk.${permission}`)}
          checked={selected.includes(permission)}
          onChange={(isGranted) => {
            setSelected(
              HOST_PERMISSIONS.filter((each) => (each === permission ? isGranted : selected.includes(each))),
            );
          }}
        />
      ))}
    </ActionDialog>
  );
}
