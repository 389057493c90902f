'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { useSyncedCall } from '../../api/call.ts';
import { useRows } from '../../live/live.tsx';
import { nodeName, nodeRef, type NodeRow } from '../../live/rows.ts';
import { Checkbox } from '../../ui/controls/field.tsx';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';

/** Dialog that lets a rejected clone replace a node. */
export function AcceptDialog({ node, onClose }: { readonly node: NodeRow; readonly onClose: () => void }) {
  const t = useTranslations('nodes');
  const syncedCall = useSyncedCall();
  const nodes = useRows('nodes');
  const [addr, setAddr] = useState('');
  return (
    <ActionDialog
      title={t('dialog.accept', { name: nodeName(node) })}
      description={t('explain.accept')}
      confirm={t('verbs.accept')}
      tone="danger"
      blocked={addr === '' ? t('cloneUnselected') : undefined}
      action={() => syncedCall('acceptNodeClone', { params: { node: node.id }, body: { addr } })}
      command={`swarm node accept ${addr === '' ? '' : `--addr ${addr} `}${nodeRef(node, nodes)}`}
      onClose={onClose}
    >
      {node.clones?.rejected.map((each) => (
        <Checkbox
          key={each}
          label={each}
          checked={addr === each}
          onChange={(isOn) => setAddr(isOn ? each : '')}
        />
      ))}
    </ActionDialog>
  );
}
