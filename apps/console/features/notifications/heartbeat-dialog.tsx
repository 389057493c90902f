'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { HeartbeatView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { TextField } from '../../ui/controls/field.tsx';
import { SelectField } from '../../ui/controls/select-field.tsx';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { useDuration } from '../../ui/format/quantity.tsx';

const INTERVALS_MS = [30_000, 60_000, 300_000, 900_000, 3_600_000];

interface HeartbeatDialogProps {
  readonly heartbeat: HeartbeatView | undefined;
  readonly onClose: () => void;
  readonly onSaved: () => void;
}

export function HeartbeatDialog({ heartbeat, onClose, onSaved }: HeartbeatDialogProps) {
  const t = useTranslations('heartbeat');
  const duration = useDuration();
  const storedMs = heartbeat?.intervalMs ?? 60_000;
  const [url, setUrl] = useState('');
  const [intervalMs, setIntervalMs] = useState(storedMs);
  const action = async () => {
    // The form has no field for the CA certificate, so the same host keeps it.
    const caPem = URL.parse(url)?.host === heartbeat?.host ? heartbeat?.caPem : undefined;
    await call('putHeartbeat', { body: url === '' ? { intervalMs } : { url, intervalMs, caPem } });
    onSaved();
  };
  return (
    <ActionDialog
      isForm
      title={t('title')}
      confirm={t('save')}
      blocked={heartbeat === undefined && url === '' ? t('urlMissing') : undefined}
      action={action}
      onClose={onClose}
    >
      <TextField
        label={t('url')}
        hint={t(heartbeat === undefined ? 'urlHint' : 'urlUnchangedHint')}
        mono
        autoFocus
        example="https://hc-ping.com/…"
        value={url}
        onChange={(text) => setUrl(text.trim())}
      />
      <SelectField
        label={t('interval')}
        hint={t('intervalHint')}
        value={String(intervalMs)}
        values={[...new Set([...INTERVALS_MS, storedMs])].sort((a, b) => a - b).map(String)}
        name={(each) => duration(Number(each))}
        onChange={(each) => setIntervalMs(Number(each))}
      />
    </ActionDialog>
  );
}
