'use client';

import { ownValue } from '@skep/kernel/json';
import { useMemo } from 'react';
import { useTranslations } from 'use-intl';

import { variablesOf } from '../../../edit/files/variables.ts';
import { TextField } from '../../../ui/controls/field.tsx';
import { Panel } from '../../../ui/layout/panel.tsx';

type Values = Readonly<Record<string, string>>;

interface StackVariablesProps {
  readonly texts: readonly string[];
  /** Values from `.env` files. Entered values take precedence. */
  readonly environment: Values;
  readonly values: Values;
  /** Variables that the template form sets. */
  readonly templateVariables: readonly string[];
  readonly onChange: (values: Values) => void;
}

/** Panel with an input for each `${NAME}` in the Compose files. */
export function StackVariables({
  texts,
  environment,
  values,
  templateVariables,
  onChange,
}: StackVariablesProps) {
  const t = useTranslations('stackEditor');
  const variables = useMemo(
    () => variablesOf(texts.join('\n')).filter(({ name }) => !templateVariables.includes(name)),
    [texts, templateVariables],
  );
  if (variables.length === 0) {
    return null;
  }
  const hintOf = (name: string, fallback: string | undefined) =>
    environment[name] === undefined
      ? fallback === undefined
        ? undefined
        : t('fallback', { value: fallback })
      : t('fromFile');
  return (
    <Panel title={t('variables')} isSpaced>
      {variables.map(({ name, fallback }) => (
        <TextField
          key={name}
          label={<code>{name}</code>}
          hint={hintOf(name, fallback)}
          mono
          placeholder={environment[name] === undefined ? (fallback ?? '') : ''}
          value={ownValue(values, name) ?? ''}
          onChange={(text) => {
            const { [name]: _gone, ...others } = values;
            onChange(text === '' ? others : { ...others, [name]: text });
          }}
        />
      ))}
    </Panel>
  );
}
