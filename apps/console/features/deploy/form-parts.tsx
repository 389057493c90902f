'use client';

import { Undo2 } from 'lucide-react';
import { useCallback, type ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import { isDeepEqual } from '@skep/kernel/deep-equal';

import { fromSpec } from '../../edit/service/form-from-spec.ts';
import type { ServiceForm } from '../../edit/service/service-form.ts';
import { useRows } from '../../live/live.tsx';
import type { ServiceRow } from '../../live/rows.ts';
import { IconButton } from '../../ui/controls/button.tsx';
import { StepperField, TextField } from '../../ui/controls/field.tsx';
import type { FieldErrors } from './field-errors.ts';

/** Keys of the form's string fields. */
type TextKey = { [K in keyof ServiceForm]: ServiceForm[K] extends string ? K : never }[keyof ServiceForm];

export interface FormProps {
  readonly form: ServiceForm;
  readonly onChange: (form: ServiceForm) => void;
  readonly errors: FieldErrors;
  /** The values of an existing service. If set, changed fields are marked and the name is read-only. */
  readonly base?: ServiceForm;
}

/** Marks a changed field and offers to reset it. */
export interface ChangeMark {
  readonly isDirty: boolean;
  readonly aside: ReactNode;
}

export interface FormParts extends Omit<FormProps, 'onChange'> {
  readonly change: (part: Partial<ServiceForm>) => void;
  /** `revert` replaces the field's deployed value, for a control that edits a part of a field. */
  readonly mark: (key: keyof ServiceForm, revert?: Partial<ServiceForm> | false) => ChangeMark;
  readonly text: (key: TextKey, example?: string) => ReactNode;
}

/** Returns a function that converts a service to its form. */
export function useFormOf(): (service: ServiceRow) => ServiceForm {
  const networks = useRows('networks');
  return useCallback(
    ({ spec }) => fromSpec(spec, (target) => networks.find(({ id }) => id === target)?.spec.name ?? target),
    [networks],
  );
}

export function useFormParts({ onChange, ...props }: FormProps): FormParts {
  const t = useTranslations('deploy');
  const { form, base, errors } = props;
  const change: FormParts['change'] = (part) => onChange({ ...form, ...part });
  const mark: FormParts['mark'] = (
    key,
    revert = base !== undefined && !isDeepEqual(base[key], form[key]) && { [key]: base[key] },
  ) => ({
    isDirty: revert !== false,
    aside: revert && (
      <IconButton label={t('revertField')} className="-my-1.5" onClick={() => change(revert)}>
        <Undo2 size={14} strokeWidth={1.75} />
      </IconButton>
    ),
  });
  const text: FormParts['text'] = (key, example) => (
    <TextField
      label={t(`fields.${key}`)}
      {...mark(key)}
      hint={t.has(`hints.${key}` as 'hints.image') ? t(`hints.${key}` as 'hints.image') : undefined}
      error={errors[key]}
      mono
      example={example}
      value={form[key]}
      onChange={(value) => change({ [key]: value })}
    />
  );
  return { ...props, change, mark, text };
}

export function ReplicasField({ form, errors, change, mark }: FormParts) {
  const s = useTranslations('services');
  return (
    <StepperField
      label={s('replicas')}
      error={errors.replicas}
      {...mark('replicas')}
      lessLabel={s('fewerReplicas')}
      moreLabel={s('moreReplicas')}
      value={form.replicas}
      onChange={(replicas) => change({ replicas })}
    />
  );
}

export function ResourceFields({ text }: FormParts) {
  return (
    <div className="grid gap-4 sm:grid-cols-2">
      {text('cpuReserved', '0.25')}
      {text('memoryReserved', '256M')}
      {text('cpuLimit', '1')}
      {text('memoryLimit', '512M')}
    </div>
  );
}

export function CronFields({ text }: FormParts) {
  return (
    <div className="grid gap-4 sm:grid-cols-2">
      {text('schedule', '30 3 * * *')}
      {text('timeZone', 'Europe/Paris')}
    </div>
  );
}
