'use client';

import { useTranslations } from 'use-intl';

import { nameFromImage } from '../../edit/service/service-form.ts';
import { TextField } from '../../ui/controls/field.tsx';
import { Panel } from '../../ui/layout/panel.tsx';
import { AdvancedFields } from './advanced-fields.tsx';
import { PortRows } from './field-rows.tsx';
import { CronFields, ReplicasField, useFormParts, type FormProps } from './form-parts.tsx';
import { ImageField } from './image-field.tsx';
import { OptionFields } from './option-fields.tsx';
import { RouteRows } from './route-fields.tsx';
import { VariableRows } from './variable-rows.tsx';

export function DeployFields(props: FormProps) {
  const t = useTranslations('deploy');
  const parts = useFormParts(props);
  const { form, base, errors, change, mark } = parts;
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
            {form.mode === 'replicated' ? <ReplicasField {...parts} /> : null}
            <p className="-mt-3 basis-full text-xs text-muted">{t('hints.mode')}</p>
          </div>
          {form.mode === 'job' ? <CronFields {...parts} /> : null}
          {form.mode === 'job' ? <OptionFields group="job" {...parts} /> : null}
          <RouteRows {...parts} />
          <PortRows
            ports={form.ports}
            error={errors.ports}
            onChange={(ports) => {
              change({ ports });
            }}
          />
          <VariableRows
            rows={form.env}
            base={base?.env}
            error={errors.env}
            onChange={(env) => change({ env })}
          />
        </div>
      </Panel>
      <AdvancedFields {...parts} />
    </>
  );
}
