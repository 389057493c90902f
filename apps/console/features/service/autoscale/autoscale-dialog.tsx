'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import {
  hasAutoscaleLabels,
  type AutoscaleOption,
  AUTOSCALE_OPTIONS,
  autoscaleLabelOf,
} from '@skep/model/autoscale-labels';
import { settingText } from '@skep/model/settings';
import { STACK_LABEL } from '@skep/model/stack-label';

import { useSyncedCall } from '../../../api/call.ts';
import { useMutation } from '../../../api/use-request.ts';
import type { ServiceRow } from '../../../live/rows.ts';
import { TextField } from '../../../ui/controls/field.tsx';
import { ActionDialog } from '../../../ui/dialogs/action-dialog.tsx';
import { Banner } from '../../../ui/layout/panel.tsx';
import { autoscalePatch, commandOf, formOf, problemOf, type AutoscaleForm } from './autoscale-form.ts';

interface AutoscaleDialogProps {
  readonly service: ServiceRow;
  readonly onClose: () => void;
}

/** The range of a new policy includes the current count, so that enabling it scales nothing. */
function initialForm({ spec }: ServiceRow): AutoscaleForm {
  const count = spec.mode.type === 'replicated' ? spec.mode.replicas : 0;
  const form = formOf(spec);
  const defaults = AUTOSCALE_OPTIONS.map((key) => [key, settingText({}, autoscaleLabelOf(key))] as const);
  return hasAutoscaleLabels(spec)
    ? form
    : { ...form, ...Object.fromEntries(defaults), max: String(Math.min(1000, Math.max(5, 2 * count))) };
}

/** Dialog that enables the autoscaling of a service, or changes its settings. */
export function AutoscaleDialog({ service, onClose }: AutoscaleDialogProps) {
  const { id, spec } = service;
  const t = useTranslations('autoscale');
  const syncedCall = useSyncedCall();
  const [isNew] = useState(!hasAutoscaleLabels(spec));
  const [form, setForm] = useState(() => initialForm(service));
  const problem = problemOf(spec, form);
  const error = problem && t(`errors.${problem.code}`);
  const action = useMutation(async () => {
    await syncedCall('patchService', { params: { service: id }, body: autoscalePatch(spec, form) });
    onClose();
  });
  const field = (option: AutoscaleOption, hint?: string) => (
    <TextField
      label={t(`fields.${option}`)}
      hint={hint}
      error={problem?.field === option && problem.code !== 'target' ? error : undefined}
      mono
      autoFocus={option === (isNew ? 'cpu' : 'min')}
      autoCapitalize="none"
      className="max-w-40"
      value={form[option]}
      onChange={(text) => setForm({ ...form, [option]: text })}
    />
  );
  return (
    <ActionDialog
      isForm
      title={t('dialogTitle', { name: spec.name })}
      description={t('dialogText')}
      confirm={t(isNew ? 'confirm' : 'save')}
      blocked={error}
      command={commandOf(spec, form)}
      action={action}
      onClose={onClose}
    >
      <div className="grid grid-cols-2 gap-3">
        {field('min')}
        {field('max')}
      </div>
      {field('cpu', t('hints.cpu'))}
      {field('memory', t('hints.memory'))}
      {field('requests', t('hints.requests'))}
      <div className="grid grid-cols-2 gap-3">
        {field('up-window', t('hints.up'))}
        {field('down-window', t('hints.down'))}
      </div>
      {spec.labels?.[STACK_LABEL] === undefined ? null : <Banner tone="warn">{t('stackNote')}</Banner>}
    </ActionDialog>
  );
}
