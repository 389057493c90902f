'use client';

import { useEffect, useRef } from 'react';
import { useLocale, useTranslations } from 'use-intl';

import { isValidDomain, type TemplateParameter } from '@skep/templates';

import { useRows } from '../../../live/live.tsx';
import { CopyButton } from '../../../ui/controls/copy.tsx';
import { TextField } from '../../../ui/controls/field.tsx';
import { SelectField } from '../../../ui/controls/select-field.tsx';
import { Panel } from '../../../ui/layout/panel.tsx';

interface TemplateFieldsProps {
  readonly parameters: readonly TemplateParameter[];
  readonly values: Readonly<Record<string, string>>;
  /** Number of deploy attempts. Each focuses the first invalid field. Errors are hidden before the first. */
  readonly tries: number;
  readonly onChange: (name: string, value: string) => void;
}

/** Panel with a template's parameters. Generated secrets are not shown. */
export function TemplateFields(props: TemplateFieldsProps) {
  const { parameters, values, tries, onChange } = props;
  const t = useTranslations('templates');
  const locale = useLocale();
  const visible = parameters.filter(({ kind }) => kind !== 'secret');
  const hosts = useRows('nodes').flatMap(({ description }) => description?.hostname ?? []);
  const list = useRef<HTMLDivElement>(null);
  useEffect(() => {
    const fields = [
      ...(list.current?.querySelectorAll<HTMLInputElement | HTMLSelectElement>('input, select') ?? []),
    ];
    const firstInvalid = fields.find(({ ariaInvalid }) => ariaInvalid === 'true');
    (firstInvalid ?? fields[0])?.focus();
  }, [tries]);
  if (visible.length === 0) {
    return null;
  }
  return (
    <Panel title={t('parameters')}>
      <div ref={list} className="space-y-3">
        {visible.map(({ name, kind, ask, example, isOptional }) => {
          const value = values[name] ?? '';
          const field = {
            label: ask[locale],
            error: tries > 0 && isOptional !== true && value.trim() === '' ? t('missing') : undefined,
            value,
            onChange: (text: string) => onChange(name, text),
          };
          if (kind === 'domain') {
            const error = isValidDomain(value) ? undefined : t('domainInvalid');
            return (
              <TextField
                key={name}
                {...field}
                error={error}
                hint={t('domainHint')}
                mono
                example={example}
                inputMode="url"
                autoCapitalize="none"
              />
            );
          }
          return kind === 'node' ? (
            <SelectField
              key={name}
              {...field}
              values={[...new Set([value, ...hosts])].sort()}
              name={(host) => host}
            />
          ) : (
            <TextField
              key={name}
              {...field}
              hint={kind === 'password' ? t('passwordHint') : undefined}
              aside={kind === 'password' ? <CopyButton text={value} /> : undefined}
              mono
              example={example}
              inputMode={kind === 'port' ? 'numeric' : 'text'}
            />
          );
        })}
      </div>
    </Panel>
  );
}
