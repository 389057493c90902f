'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { shellQuoteIfNeeded } from '@skep/kernel/shell-quote';
import { CONCURRENCY_POLICIES } from '@skep/model/settings';
import { STACK_LABEL } from '@skep/model/stack-label';

import { useSyncedCall } from '../../../api/call.ts';
import { useMutation } from '../../../api/use-request.ts';
import type { ServiceRow } from '../../../live/rows.ts';
import { TextField } from '../../../ui/controls/field.tsx';
import { SelectField } from '../../../ui/controls/select-field.tsx';
import { ActionDialog } from '../../../ui/dialogs/action-dialog.tsx';
import { Banner } from '../../../ui/layout/panel.tsx';
import { changedLabels, scheduleFormOf, type ScheduleForm } from './schedule-form.ts';

interface ScheduleDialogProps {
  readonly service: ServiceRow;
  readonly onClose: () => void;
}

/** Dialog that adds a schedule to a job, or changes it. The manager validates the values. */
export function ScheduleDialog({ service: { id, spec }, onClose }: ScheduleDialogProps) {
  const t = useTranslations('jobSchedule');
  const syncedCall = useSyncedCall();
  const [stored] = useState(scheduleFormOf(spec.labels));
  const [form, setForm] = useState(stored);
  const labels = changedLabels(stored, form);
  const flags = Object.entries(labels).map(([key, value]) =>
    value === null
      ? `--label-rm ${key}`
      : `--${key.replace('skep.', '').replace('.', '-')} ${shellQuoteIfNeeded(value)}`,
  );
  const action = useMutation(async () => {
    if (flags.length > 0) {
      await syncedCall('patchService', { params: { service: id }, body: { labels } });
    }
    onClose();
  });
  const field = (setting: keyof ScheduleForm) => ({
    label: t(setting),
    hint: t(`hints.${setting}`),
    onChange: (value: string) => setForm({ ...form, [setting]: value }),
  });
  return (
    <ActionDialog
      isForm
      title={t('editTitle', { name: spec.name })}
      description={t('editText')}
      confirm={t('save')}
      blocked={form.cron.trim() === '' ? t('cronMissing') : undefined}
      command={['swarm service update', ...flags, spec.name].join(' ')}
      action={action}
      onClose={onClose}
    >
      <TextField {...field('cron')} value={form.cron} mono autoFocus autoCapitalize="none" />
      <TextField {...field('timeZone')} value={form.timeZone} mono autoCapitalize="none" />
      <SelectField
        {...field('concurrency')}
        value={CONCURRENCY_POLICIES.find((policy) => policy === form.concurrency) ?? 'forbid'}
        values={CONCURRENCY_POLICIES}
        name={(policy) => t(`policies.${policy}`)}
      />
      <div className="grid gap-4 sm:grid-cols-2">
        <TextField {...field('deadline')} value={form.deadline} mono autoCapitalize="none" />
        <TextField {...field('timeout')} value={form.timeout} mono autoCapitalize="none" />
      </div>
      {spec.labels?.[STACK_LABEL] === undefined ? null : <Banner tone="warn">{t('stackNote')}</Banner>}
    </ActionDialog>
  );
}
