'use client';

import type { ComponentProps } from 'react';
import { useTranslations } from 'use-intl';

import { qualifiedName } from '@skep/model/project-names';

import { useProjectSelection } from '../../api/project.ts';
import { TextField } from '../../ui/controls/field.tsx';

const EXAMPLE = 'shop';

type StackNameFieldProps = Omit<ComponentProps<typeof TextField>, 'label'> & { readonly value: string };

export function StackNameField(props: StackNameFieldProps) {
  const t = useTranslations('stackEditor');
  const name = props.value.trim();
  const { selected } = useProjectSelection();
  const prefixHint =
    name === '' ? t('emptyNameHint') : t('nameHint', { name: qualifiedName(selected, name) });
  const hint = props.readOnly === true ? undefined : prefixHint;
  return <TextField label={t('name')} hint={hint} mono className="max-w-72" example={EXAMPLE} {...props} />;
}
