'use client';

import { useState, type ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import type { BackupScheduleView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import { Checkbox, Field, Select, TextAreaField, TextField } from '../../ui/controls/field.tsx';
import { Form } from '../../ui/controls/form.tsx';
import { SelectField } from '../../ui/controls/select-field.tsx';
import { ConfirmDialog } from '../../ui/dialogs/action-dialog.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import {
  RETENTION_RULES,
  UNITS,
  VOLUME_CHOICES,
  bodyOf,
  formOf,
  firstMissingField,
  type ScheduleForm,
} from './schedule-form.ts';

interface ScheduleDialogProps {
  readonly schedule: BackupScheduleView | undefined;
  readonly onClose: () => void;
  readonly onSaved: () => void;
}

interface SectionProps {
  readonly form: ScheduleForm;
  readonly change: (part: Partial<ScheduleForm>) => void;
}

/** Dialog that edits the backup schedule: destination, frequency, contents, retention and passphrase. */
export function ScheduleDialog({ schedule, onClose, onSaved }: ScheduleDialogProps) {
  const t = useTranslations('backups');
  const [form, setForm] = useState(() => formOf(schedule, Intl.DateTimeFormat().resolvedOptions().timeZone));
  const change = (part: Partial<ScheduleForm>) => {
    setForm((old) => ({ ...old, ...part }));
  };
  const action = useMutation(async () => {
    await call('putBackupSchedule', { body: bodyOf(form) });
    onSaved();
  });
  const missing = firstMissingField(form, schedule !== undefined);
  return (
    <ConfirmDialog
      width="wide"
      onClose={onClose}
      title={schedule === undefined ? t('setSchedule') : t('editSchedule')}
      description={t('scheduleText')}
      confirm={action.isBusy ? t('testing') : t('save')}
      blocked={missing === undefined ? undefined : t(`missing.${missing}`)}
      busy={action.isBusy}
      onConfirm={{ form: 'schedule' }}
    >
      <Form
        id="schedule"
        className="space-y-6"
        canSubmit={missing === undefined}
        onSubmit={() => void action.run()}
      >
        <DestinationFields form={form} change={change} hasKey={schedule?.destination.type === 's3'} />
        <TimingFields form={form} change={change} />
        <ContentFields form={form} change={change} />
        <Group title={t('retention')} hint={t('retentionHint')}>
          <div className="grid grid-cols-2 gap-4 sm:grid-cols-4">
            {RETENTION_RULES.map((rule) => (
              <TextField
                key={rule}
                label={t(`rules.${rule}`)}
                inputMode="numeric"
                value={form.keep[rule]}
                onChange={(text) => change({ keep: { ...form.keep, [rule]: text.replace(/\D/g, '') } })}
              />
            ))}
          </div>
        </Group>
        <TextField
          label={t('passphrase')}
          hint={schedule === undefined ? t('passphraseHint') : t('passphraseUnchangedHint')}
          type="password"
          autoComplete="new-password"
          value={form.passphrase}
          onChange={(text) => change({ passphrase: text })}
        />
        <InlineProblem error={action.error} />
      </Form>
    </ConfirmDialog>
  );
}

interface GroupProps {
  readonly title: string;
  readonly hint?: string;
  readonly children: ReactNode;
}

function Group({ title, hint, children }: GroupProps) {
  return (
    <fieldset>
      <legend className="mb-2 font-semibold">{title}</legend>
      {children}
      {hint === undefined ? null : <p className="mt-1.5 text-xs text-muted">{hint}</p>}
    </fieldset>
  );
}

function DestinationFields({ form, change, hasKey }: SectionProps & { readonly hasKey: boolean }) {
  const t = useTranslations('backups');
  const text = (
    name: 'endpoint' | 'region' | 'bucket' | 'prefix' | 'accessKeyId' | 'secretAccessKey',
    part: { readonly example?: string; readonly hint?: string; readonly type?: 'password' } = {},
  ) => (
    <TextField
      label={t(`fields.${name}`)}
      {...(part.hint === undefined ? {} : { hint: part.hint })}
      mono={part.type === undefined}
      type={part.type ?? 'text'}
      autoComplete={part.type === undefined ? 'off' : 'new-password'}
      example={part.example}
      value={form[name]}
      onChange={(text) => change({ [name]: text })}
    />
  );
  return (
    <Group title={t('destination')}>
      <div className="space-y-4">
        <div className="grid gap-4 sm:grid-cols-[220px_1fr]">
          <Field label={t('kind')}>
            {(control) => (
              <Select
                {...control}
                autoFocus
                value={form.type}
                onChange={(event) => change({ type: event.target.value === 's3' ? 's3' : 'folder' })}
              >
                <option value="folder">{t('directory')}</option>
                <option value="s3">{t('bucket')}</option>
              </Select>
            )}
          </Field>
          {form.type === 'folder' ? (
            <TextField
              label={t('fields.path')}
              hint={t('pathHint')}
              mono
              example="/mnt/backups"
              value={form.path}
              onChange={(text) => change({ path: text })}
            />
          ) : (
            text('endpoint', { example: 'https://s3.eu-west-1.amazonaws.com' })
          )}
        </div>
        {form.type === 'folder' ? null : (
          <>
            <div className="grid gap-4 sm:grid-cols-3">
              {text('bucket', { example: 'skep-backups' })}
              {text('region')}
              {text('prefix', { example: 'production/' })}
            </div>
            <div className="grid gap-4 sm:grid-cols-2">
              {text('accessKeyId')}
              {text('secretAccessKey', {
                type: 'password',
                ...(hasKey ? { hint: t('secretHint') } : {}),
              })}
            </div>
            <Checkbox
              label={t('pathStyle')}
              hint={t('pathStyleHint')}
              checked={form.isPathStyle}
              onChange={(isPathStyle) => change({ isPathStyle })}
            />
            <details>
              <summary className="inline-block rounded-sm text-xs text-muted underline-offset-2 hover:underline">
                {t('customCa')}
              </summary>
              <TextAreaField
                label={t('fields.caPem')}
                hint={t('caHint')}
                className="mt-2"

                rows={4}
                value={form.caPem}
                onChange={(text) => change({ caPem: text })}
              />
            </details>
          </>
        )}
      </div>
    </Group>
  );
}

function ContentFields({ form, change }: SectionProps) {
  const t = useTranslations('backups');
  return (
    <Group title={t('include')}>
      <div className="space-y-4">
        <div className="grid gap-4 sm:grid-cols-[220px_1fr]">
          <SelectField
            label={t('volumes')}
            value={form.volumes}
            values={VOLUME_CHOICES}
            name={(choice) => t(`volumeChoices.${choice}`)}
            onChange={(volumes) => change({ volumes })}
          />
          {form.volumes === 'named' ? (
            <TextField
              label={t('volumeNames')}
              mono
              example="shop_pgdata, uploads"
              value={form.volumeNames}
              onChange={(text) => change({ volumeNames: text })}
            />
          ) : null}
        </div>
        <Checkbox
          label={t('images')}
          hint={t('imagesHint')}
          checked={form.images}
          onChange={(images) => change({ images })}
        />
      </div>
    </Group>
  );
}

function TimingFields({ form, change }: SectionProps) {
  const t = useTranslations('backups');
  return (
    <Group title={t('schedule')}>
      <div className="grid gap-4 sm:grid-cols-[220px_1fr_1fr]">
        <SelectField
          label={t('frequencyType')}
          value={form.frequencyType}
          values={['daily', 'interval'] as const}
          name={(frequencyType) => t(frequencyType)}
          onChange={(frequencyType) => change({ frequencyType })}
        />
        {form.frequencyType === 'daily' ? (
          <>
            <TextField
              label={t('fields.at')}
              type="time"
              required
              value={form.at}
              onChange={(text) => change({ at: text })}
            />
            <TextField
              label={t('fields.timeZone')}
              example="Europe/Paris"
              value={form.timeZone}
              onChange={(text) => change({ timeZone: text })}
            />
          </>
        ) : (
          <>
            <TextField
              label={t('fields.every')}
              inputMode="numeric"
              value={form.every}
              onChange={(text) => change({ every: text.replace(/\D/g, '') })}
            />
            <SelectField
              label={t('fields.unit')}
              value={form.unit}
              values={UNITS}
              name={(unit) => t(`units.${unit}`)}
              onChange={(unit) => change({ unit })}
            />
          </>
        )}
      </div>
    </Group>
  );
}
