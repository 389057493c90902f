'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { VolumeSetView } from '@skep/contract';
import { isPromotable } from '@skep/reasons';

import { call } from '../../../api/call.ts';
import { withFlags } from '../../../components/cluster/transfer-fields.tsx';
import { SelectField } from '../../../ui/controls/select-field.tsx';
import { DateTime, RelTime } from '../../../ui/format/quantity.tsx';
import { Banner } from '../../../ui/layout/panel.tsx';
import { CopyActionDialog } from '../copy-action-dialog.tsx';

interface PromoteDialogProps {
  readonly set: VolumeSetView;
  /** Promote without the primary. */
  readonly acceptLoss: boolean;
  readonly onClose: () => void;
  readonly onDone: () => void;
}

/** Dialog that starts a switchover, or a failover after the user has accepted the time of the state. */
export function PromoteDialog({ set, acceptLoss, onClose, onDone }: PromoteDialogProps) {
  const t = useTranslations('replication');
  const s = useTranslations('storage');
  const standbys = set.standbys
    .filter(isPromotable)
    .toSorted((a, b) => (b.stateAtMs ?? 0) - (a.stateAtMs ?? 0));
  const [to, setTo] = useState(standbys[0]?.nodeId ?? '');
  const { node = '', stateAtMs } = standbys.find(({ nodeId }) => nodeId === to) ?? {};
  const [name = ''] = set.volumes;
  return (
    <CopyActionDialog
      verb={acceptLoss ? 'promote' : 'switchOver'}
      copy={{ name, node }}
      isDestructive={acceptLoss}
      blocked={stateAtMs === undefined ? t('noState') : undefined}
      command={withFlags(`swarm volume promote ${name}`, { to: node, 'accept-loss': acceptLoss })}
      act={() => call('promoteVolume', { body: { volume: name, to, acceptLoss } })}
      onClose={onClose}
      onDone={onDone}
    >
      {set.services.length === 0 ? null : (
        <p>{s('movesServices', { count: set.services.length, list: set.services.join(', ') })}</p>
      )}
      {standbys.length < 2 ? null : (
        <SelectField
          label={t('standby')}
          value={to}
          values={standbys.map(({ nodeId }) => nodeId)}
          name={(id) => standbys.find(({ nodeId }) => nodeId === id)?.node ?? id}
          onChange={setTo}
        />
      )}
      {acceptLoss && stateAtMs !== undefined ? (
        <Banner tone="bad">
          {t.rich('loss', {
            node,
            time: () => <DateTime atMs={stateAtMs} hasSeconds />,
            age: () => <RelTime atMs={stateAtMs} />,
          })}
        </Banner>
      ) : null}
    </CopyActionDialog>
  );
}
