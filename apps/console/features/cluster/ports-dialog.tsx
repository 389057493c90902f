'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { PORT_TAKEOVER_DELAY_MAX_MS, parsePortRange } from '@skep/model/port-range';

import { useSyncedCall } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import { TextField } from '../../ui/controls/field.tsx';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';

export function PortsDialog({
  ports,
  delayMs,
  onClose,
}: {
  readonly ports: readonly string[];
  readonly delayMs: number;
  readonly onClose: () => void;
}) {
  const t = useTranslations('cluster.reservedPorts');
  const c = useTranslations('cluster');
  const syncedCall = useSyncedCall();
  const [list, setList] = useState<string>();
  const [seconds, setSeconds] = useState<string>();
  const reservedPorts = list?.split(/[\s,]+/).filter((text) => text !== '');
  const portTakeoverDelayMs = seconds === undefined ? undefined : Number(seconds) * 1000;
  const invalidPort = reservedPorts?.find((text) => parsePortRange(text) === undefined);
  const isDelayInvalid =
    !/^\d+$/.test(seconds?.trim() ?? '0') || (portTakeoverDelayMs ?? 0) > PORT_TAKEOVER_DELAY_MAX_MS;
  const count = Number(invalidPort !== undefined) + Number(isDelayInvalid);
  const action = useMutation(async () => {
    await syncedCall('patchCluster', { body: { reservedPorts, portTakeoverDelayMs } });
    onClose();
  });
  const unchanged = (list ?? seconds) === undefined ? c('unchanged') : undefined;
  return (
    <ActionDialog
      isForm
      title={t('title')}
      confirm={c('save')}
      blocked={count > 0 ? c('invalidFields', { count }) : unchanged}
      action={action}
      onClose={onClose}
    >
      <TextField
        label={t('ports')}
        hint={t('portsHint')}
        error={invalidPort === undefined ? undefined : t('portsError', { value: invalidPort })}
        isDirty={list !== undefined}
        mono
        value={list ?? ports.join(', ')}
        onChange={setList}
      />
      <TextField
        label={t('delay')}
        hint={t('delayHint')}
        error={isDelayInvalid ? t('delayError') : undefined}
        isDirty={seconds !== undefined}
        mono
        inputMode="numeric"
        className="max-w-32"
        value={seconds ?? String(delayMs / 1000)}
        onChange={setSeconds}
      />
    </ActionDialog>
  );
}
