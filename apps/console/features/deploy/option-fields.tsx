'use client';

import { useTranslations } from 'use-intl';

import { optionsIn, type OptionEntry, type OptionGroup } from '../../edit/service/spec-options.ts';
import { Checkbox, TextAreaField, TextField } from '../../ui/controls/field.tsx';
import { SelectField } from '../../ui/controls/select-field.tsx';
import type { FormParts } from './form-parts.tsx';

const SINGLE_LINE: ReadonlySet<string> = new Set(['text', 'duration', 'count', 'ratio']);

export function OptionFields({ group, ...parts }: FormParts & { readonly group: OptionGroup }) {
  return (
    <div className="grid gap-4 sm:grid-cols-2">
      {optionsIn(group).map((entry) => (
        <OptionField key={entry[0]} entry={entry} {...parts} />
      ))}
    </div>
  );
}

function OptionField({ entry, form, change, errors, mark }: FormParts & { readonly entry: OptionEntry }) {
  const t = useTranslations('deploy');
  const [key, { kind, choices = [], example }] = entry;
  const hintKey = `hints.${key}` as 'hints.image';
  const field = {
    label: t(`fields.${key}`),
    hint: t.has(hintKey) ? t(hintKey) : undefined,
    error: errors[key],
  };
  const onChange = (text: string) => change({ [key]: text });
  if (kind === 'flag') {
    return (
      <Checkbox {...field} checked={form[key] === 'true'} onChange={(isOn) => onChange(isOn ? 'true' : '')} />
    );
  }
  if (kind === 'choice') {
    const name = (value: string) => (value === '' ? t('byDefault') : value);
    return (
      <SelectField {...field} value={form[key]} values={['', ...choices]} name={name} onChange={onChange} />
    );
  }
  const input = { ...field, ...mark(key), example, value: form[key], onChange };
  return SINGLE_LINE.has(kind) ? (
    <TextField mono {...input} />
  ) : (
    <TextAreaField rows={2} {...input} hint={field.hint ?? t('onePerLine')} />
  );
}
