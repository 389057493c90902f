'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { shellQuoteIfNeeded } from '@skep/kernel/shell-quote';
import { STACK_LABEL } from '@skep/model/stack-label';

import { useSyncedCall } from '../../../api/call.ts';
import { useMutation } from '../../../api/use-request.ts';
import type { ServiceRow } from '../../../live/rows.ts';
import { Checkbox, TextField } from '../../../ui/controls/field.tsx';
import { ActionDialog } from '../../../ui/dialogs/action-dialog.tsx';
import { Banner } from '../../../ui/layout/panel.tsx';
import { watchFlags, watchIntervalMs, watchIntervalOf, watchOptionsOf, watchPatch } from './image-watch.ts';

interface WatchDialogProps {
  readonly service: ServiceRow;
  readonly onClose: () => void;
}

/** Dialog that turns on the image watch of a service, or changes its settings. */
export function WatchDialog({ service: { id, spec }, onClose }: WatchDialogProps) {
  const t = useTranslations('redeploy');
  const syncedCall = useSyncedCall();
  const [stored] = useState(watchIntervalOf(spec.labels));
  const [text, setText] = useState(stored ?? '5m');
  const [options, setOptions] = useState(watchOptionsOf(spec.labels));
  const flags = [
    '--image-watch',
    text.replaceAll(' ', ''),
    ...watchFlags(watchOptionsOf(spec.labels), options),
  ];
  const error = watchIntervalMs(text) === undefined ? t('invalidInterval') : undefined;
  const action = useMutation(async () => {
    await syncedCall('patchService', { params: { service: id }, body: watchPatch(text, options) });
    onClose();
  });
  return (
    <ActionDialog
      isForm
      title={t('watchTitle', { name: spec.name })}
      description={t('watchText')}
      confirm={t(stored === undefined ? 'confirmWatch' : 'save')}
      blocked={error}
      command={`swarm service update ${flags.map(shellQuoteIfNeeded).join(' ')} ${spec.name}`}
      action={action}
      onClose={onClose}
    >
      <TextField
        label={t('interval')}
        hint={t('intervalHint')}
        error={error}
        mono
        autoFocus
        autoCapitalize="none"
        className="max-w-40"
        value={text}
        onChange={setText}
      />
      <TextField
        label={t('range')}
        hint={t('rangeHint')}
        mono
        autoCapitalize="none"
        value={options.range}
        onChange={(range) => setOptions({ ...options, range })}
      />
      <Checkbox
        label={t('notifyOnly')}
        checked={options.isNotifyOnly}
        onChange={(isNotifyOnly) => setOptions({ ...options, isNotifyOnly })}
      />
      {spec.labels?.[STACK_LABEL] === undefined ? null : <Banner tone="warn">{t('stackNote')}</Banner>}
    </ActionDialog>
  );
}
