'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { PORT_TAKEOVER_DELAY_MAX_MS, parsePortRange } from '@skep/model/port-range';

import { TextField } from '../../ui/controls/field.tsx';
import { SettingsDialog } from './settings-dialog.tsx';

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
  const [list, setList] = useState<string>();
  const [seconds, setSeconds] = useState<string>();
  const reservedPorts = list?.split(/[\s,]+/).filter((text) => text !== '');
  const portTakeoverDelayMs = seconds === undefined ? undefined : Number(seconds) * 1000;
  const invalidPort = reservedPorts?.find((text) => parsePortRange(text) === undefined);
  const isDelayInvalid =
    !/^\d+$/.test(seconds?.trim() ?? '0') || (portTakeoverDelayMs ?? 0) > PORT_TAKEOVER_DELAY_MAX_MS;
  const count = Number(invalidPort !== undefined) + Number(isDelayInvalid);
  return (
    <SettingsDialog
      title={t('title')}
      patch={{ reservedPorts, portTakeoverDelayMs }}
      isUnchanged={(list ?? seconds) === undefined}
      invalidCount={count}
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
    </SettingsDialog>
  );
}
