'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { shellQuoteIfNeeded } from '@skep/kernel/shell-quote';
import { MAX_LAG_LABEL, STANDBYS_LABEL, VOLUME_SIZE_LABEL } from '@skep/model/replication';
import { STACK_LABEL } from '@skep/model/stack-label';
import { FAILOVER_LABEL } from '@skep/model/task-lease';

import { useSyncedCall } from '../../../api/call.ts';
import { useMutation } from '../../../api/use-request.ts';
import type { ServiceRow } from '../../../live/rows.ts';
import { Checkbox, TextField } from '../../../ui/controls/field.tsx';
import { SelectField } from '../../../ui/controls/select-field.tsx';
import { ActionDialog } from '../../../ui/dialogs/action-dialog.tsx';
import { Banner } from '../../../ui/layout/panel.tsx';

/** An empty string means that the label is not set. */
const STANDBY_COUNTS = ['', '1', '2', '3', '4'];

interface ReplicationDialogProps {
  readonly service: ServiceRow;
  readonly onClose: () => void;
  readonly onDone: () => void;
}

/** Dialog that changes the standbys, the failover mode and the size limit of a service's volumes. */
export function ReplicationDialog({ service: { id, spec }, onClose, onDone }: ReplicationDialogProps) {
  const t = useTranslations('replication');
  const syncedCall = useSyncedCall();
  const [stored] = useState(spec.labels ?? {});
  const [edits, setEdits] = useState<Readonly<Record<string, string>>>({});
  const bind = (label: string) => ({
    value: edits[label] ?? stored[label] ?? '',
    onChange: (text: string) => setEdits({ ...edits, [label]: text.trim() }),
  });
  const changes = Object.entries(edits).filter(([label, text]) => text !== (stored[label] ?? ''));
  const action = useMutation(async () => {
    const labels = Object.fromEntries(changes.map(([label, text]) => [label, text === '' ? null : text]));
    await syncedCall('patchService', { params: { service: id }, body: { labels } });
    onDone();
    onClose();
  });
  const flags = changes.map(([label, text]) =>
    text === '' ? `--label-rm ${label}` : `--label-add ${shellQuoteIfNeeded(`${label}=${text}`)}`,
  );
  const failover = bind(FAILOVER_LABEL);
  const isAutomatic = failover.value === 'automatic';
  const losesStandbys = Number(stored[STANDBYS_LABEL]) > 0 && edits[STANDBYS_LABEL] === '';
  return (
    <ActionDialog
      isForm
      title={t('settingsTitle', { name: spec.name })}
      description={t('settingsText')}
      confirm={t('save')}
      blocked={changes.length === 0 ? t('unchanged') : undefined}
      command={['swarm service update', ...flags, spec.name].join(' ')}
      action={action}
      onClose={onClose}
    >
      <SelectField
        {...bind(STANDBYS_LABEL)}
        label={t('standbys')}
        hint={t('notBackup')}
        values={STANDBY_COUNTS}
        name={(count) => (count === '' ? t('none') : count)}
        className="max-w-40"
      />
      {losesStandbys ? <Banner tone="warn">{t('standbysRemoved')}</Banner> : null}
      <Checkbox
        label={t('automaticFailover')}
        hint={t('automaticHint')}
        checked={isAutomatic}
        onChange={(isChecked) => failover.onChange(isChecked ? 'automatic' : '')}
      />
      {isAutomatic ? (
        <TextField
          {...bind(MAX_LAG_LABEL)}
          label={t('maxLag')}
          hint={t('maxLagHint')}
          example="1m"
          mono
          className="max-w-40"
        />
      ) : null}
      <TextField
        {...bind(VOLUME_SIZE_LABEL)}
        label={t('sizeLimit')}
        hint={t('sizeLimitHint')}
        example="20g"
        mono
        className="max-w-40"
      />
      {stored[STACK_LABEL] === undefined ? null : <Banner tone="warn">{t('stackNote')}</Banner>}
    </ActionDialog>
  );
}
