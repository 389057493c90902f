'use client';

import { Undo2 } from 'lucide-react';
import { useTranslations } from 'use-intl';

import { isDeepEqual } from '@skep/kernel/deep-equal';

import { nameFromImage, type ServiceForm } from '../../edit/service/service-form.ts';
import { IconButton } from '../../ui/controls/button.tsx';
import { StepperField, TextAreaField, TextField } from '../../ui/controls/field.tsx';
import { Panel } from '../../ui/layout/panel.tsx';
import { AdvancedFields, type TextKey } from './advanced-fields.tsx';
import type { FieldErrors } from './field-errors.ts';
import { PortRows } from './field-rows.tsx';
import { ImageField } from './image-field.tsx';
import { OptionFields, type ChangeMark } from './option-fields.tsx';
import { RouteRows } from './route-fields.tsx';

interface FieldsProps {
  readonly form: ServiceForm;
  readonly onChange: (form: ServiceForm) => void;
  readonly errors: FieldErrors;
  /** Initial values of an existing service. If set, changed fields are marked and the name is read-only. */
  readonly base?: ServiceForm;
}

export function DeployFields({ form, onChange, errors, base }: FieldsProps) {
  const t = useTranslations('deploy');
  const s = useTranslations('services');
  const change = (part: Partial<ServiceForm>) => {
    onChange({ ...form, ...part });
  };
  const isDirty = (key: keyof ServiceForm) => base !== undefined && !isDeepEqual(base[key], form[key]);
  const mark = (key: keyof ServiceForm): ChangeMark => ({
    isDirty: isDirty(key),
    aside:
      base !== undefined && isDirty(key) ? (
        <IconButton
          label={t('revertField')}
          className="-my-1.5"
          onClick={() => {
            onChange({ ...form, [key]: base[key] });
          }}
        >
          <Undo2 size={14} strokeWidth={1.75} />
        </IconButton>
      ) : undefined,
  });
  const text = (key: TextKey, extra: { readonly mono?: boolean; readonly example?: string } = {}) => (
    <TextField
      label={t(`fields.${key}`)}
      {...mark(key)}
      hint={t.has(`hints.${key}` as 'hints.image') ? t(`hints.${key}` as 'hints.image') : undefined}
      error={errors[key]}
      {...extra}
      value={form[key]}
      onChange={(text) => change({ [key]: text })}
    />
  );
  return (
    <>
      <Panel title={t('general')}>
        <div className="space-y-4">
          <ImageField
            label={t('fields.image')}
            hint={t('hints.image')}
            error={errors.image}
            {...mark('image')}
            service={base?.name}
            value={form.image}
            onChange={(image) => change({ image })}
          />
          <TextField
            label={t('fields.name')}
            hint={base === undefined ? t('hints.name') : undefined}
            error={errors.name}
            mono
            readOnly={base !== undefined}
            placeholder={nameFromImage(form.image)}
            value={form.name}
            onChange={(text) => change({ name: text })}
          />
          <div className="flex flex-wrap items-end gap-4">
            <fieldset>
              <legend className="mb-1 font-medium">{t('fields.mode')}</legend>
              <div className="flex h-8 items-center gap-4">
                {(['replicated', 'global', 'job'] as const).map((mode) => (
                  <label key={mode} className="flex items-center gap-2">
                    <input
                      type="radio"
                      name="mode"
                      checked={form.mode === mode}
                      disabled={base !== undefined && base.mode !== mode}
                      onChange={() => {
                        change({ mode });
                      }}
                      className="accent-accent"
                    />
                    {t(`modes.${mode}`)}
                  </label>
                ))}
              </div>
            </fieldset>
            {form.mode === 'replicated' ? (
              <StepperField
                label={s('replicas')}
                error={errors.replicas}
                {...mark('replicas')}

                lessLabel={s('fewerReplicas')}
                moreLabel={s('moreReplicas')}
                value={form.replicas}
                onChange={(replicas) => {
                  change({ replicas });
                }}
              />
            ) : null}
            <p className="-mt-3 basis-full text-xs text-muted">{t('hints.mode')}</p>
          </div>
          {form.mode === 'job' ? (
            <div className="grid gap-4 sm:grid-cols-2">
              {text('schedule', { mono: true, example: '30 3 * * *' })}
              {text('timeZone', { mono: true, example: 'Europe/Paris' })}
            </div>
          ) : null}
          {form.mode === 'job' ? (
            <OptionFields group="job" form={form} change={change} errors={errors} mark={mark} />
          ) : null}
          <RouteRows
            form={form}
            errors={errors}
            mark={mark('routes')}
            onChange={(routes) => change({ routes })}
          />
          <PortRows
            ports={form.ports}
            error={errors.ports}
            onChange={(ports) => {
              change({ ports });
            }}
          />
          <TextAreaField
            label={t('fields.env')}
            hint={t('hints.env')}
            error={errors.env}
            {...mark('env')}

            rows={4}
            example="LOG_LEVEL=info"
            value={form.env}
            onChange={(text) => change({ env: text })}
          />
        </div>
      </Panel>
      <AdvancedFields form={form} change={change} errors={errors} text={text} mark={mark} />
    </>
  );
}
