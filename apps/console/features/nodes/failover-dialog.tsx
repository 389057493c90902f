'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { useSyncedCall } from '../../api/call.ts';
import { useRows } from '../../live/live.tsx';
import { nodeName, nodeRef, type NodeRow } from '../../live/rows.ts';
import { Checkbox } from '../../ui/controls/field.tsx';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';

interface FailoverDialogProps {
  readonly verb: 'failover' | 'poweredOff';
  /** Defaults to all held and disconnected nodes. */
  readonly node?: NodeRow;
  readonly onClose: () => void;
}

/** Dialog that replaces the tasks of unreachable nodes now, or confirms that a node is powered off. */
export function FailoverDialog({ verb, node, onClose }: FailoverDialogProps) {
  const t = useTranslations('nodes');
  const syncedCall = useSyncedCall();
  const nodes = useRows('nodes');
  const [isConfirmed, setConfirmed] = useState(false);
  const poweredOff = verb === 'poweredOff';
  const action = () =>
    syncedCall('failOverNodes', {
      body: node === undefined ? { all: true } : { nodes: [node.id], poweredOff },
    });
  return (
    <ActionDialog
      title={node === undefined ? t('failOverAllTitle') : t(`dialog.${verb}`, { name: nodeName(node) })}
      description={t(`explain.${verb}`)}
      confirm={t(`verbs.${verb}`)}
      tone={poweredOff ? 'danger' : 'primary'}
      blocked={poweredOff && !isConfirmed ? t('powerOffUnchecked') : undefined}
      action={action}
      command={`swarm node failover ${poweredOff ? '--powered-off ' : ''}${node === undefined ? '--all' : nodeRef(node, nodes)}`}
      onClose={onClose}
    >
      {poweredOff ? (
        <Checkbox label={t('powerOffChecked')} checked={isConfirmed} onChange={setConfirmed} />
      ) : null}
    </ActionDialog>
  );
}
