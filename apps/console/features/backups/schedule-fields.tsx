'use client';

import type { ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import { Checkbox, TextAreaField, TextField } from '../../ui/controls/field.tsx';
import { SelectField } from '../../ui/controls/select-field.tsx';
import { type FormState } from '../../ui/controls/use-form.ts';
import {
  RETENTION_RULES,
  UNITS,
  VOLUME_CHOICES,
  type DestinationForm,
  type ScheduleForm,
} from './schedule-form.ts';

type SectionProps<T = ScheduleForm> = FormState<T>;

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

export function DestinationFields({
  form,
  field,
  check,
  hasKey,
}: SectionProps<DestinationForm> & { readonly hasKey: boolean }) {
  const t = useTranslations('backups');
  const text = (
    name: 'endpoint' | 'region' | 'bucket' | 'prefix' | 'accessKeyId' | 'secretAccessKey',
    part: { readonly example?: string; readonly hint?: string; readonly type?: 'password' } = {},
  ) => (
    <TextField
      label={t(`fields.${name}`)}
      hint={part.hint}
      mono={part.type === undefined}
      type={part.type ?? 'text'}
      autoComplete={part.type === undefined ? 'off' : 'new-password'}
      example={part.example}
      {...field(name)}
    />
  );
  return (
    <Group title={t('destination')}>
      <div className="space-y-4">
        <div className="grid gap-4 sm:grid-cols-[220px_1fr]">
          <SelectField
            label={t('kind')}
            {...field('type')}
            values={['folder', 's3']}
            name={(type) => t(type === 's3' ? 'bucket' : 'directory')}
          />
          {form.type === 'folder' ? (
            <TextField
              label={t('fields.path')}
              hint={t('pathHint')}
              mono
              example="/mnt/backups"
              {...field('path')}
            />
          ) : (
            text('endpoint', { example: 'https://s3.eu-west-1.amazonaws.com' })
          )}
        </div>
        {form.type === 'folder' ? (
          <Checkbox
            label={t('allowLocal')}
            hint={t('allowLocalHint')}
            {...check('allowLocal')}
            path="allowLocal --allow-local"
          />
        ) : (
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
              {...check('isPathStyle')}
              path="isPathStyle --path-style"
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
                {...field('caPem')}
              />
            </details>
          </>
        )}
      </div>
    </Group>
  );
}

export function ContentFields({ form, field, check }: SectionProps) {
  const t = useTranslations('backups');
  return (
    <Group title={t('include')}>
      <div className="space-y-4">
        <div className="grid gap-4 sm:grid-cols-[220px_1fr]">
          <SelectField
            label={t('volumes')}
            {...field('volumes')}
            values={VOLUME_CHOICES}
            name={(choice) => t(`volumeChoices.${choice}`)}
          />
          {form.volumes === 'named' ? (
            <TextField
              label={t('volumeNames')}
              mono
              example="shop_pgdata, /srv/shop/data"
              {...field('volumeNames')}
            />
          ) : null}
        </div>
        <Checkbox label={t('images')} hint={t('imagesHint')} {...check('images')} />
      </div>
    </Group>
  );
}

export function TimingFields({ form, change, field }: SectionProps) {
  const t = useTranslations('backups');
  return (
    <Group title={t('schedule')}>
      <div className="grid gap-4 sm:grid-cols-[220px_1fr_1fr]">
        <SelectField
          label={t('frequencyType')}
          {...field('frequencyType')}
          values={['daily', 'interval'] as const}
          name={(frequencyType) => t(frequencyType)}
        />
        {form.frequencyType === 'daily' ? (
          <>
            <TextField label={t('fields.at')} type="time" required {...field('at')} />
            <TextField label={t('fields.timeZone')} example="Europe/Paris" {...field('timeZone')} />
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
              {...field('unit')}
              values={UNITS}
              name={(unit) => t(`units.${unit}`)}
            />
          </>
        )}
      </div>
    </Group>
  );
}

export function RetentionFields({ form, change }: SectionProps) {
  const t = useTranslations('backups');
  return (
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
  );
}
