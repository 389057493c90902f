'use client';

import { Eye, EyeOff } from 'lucide-react';
import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { IconButton } from './button.tsx';
import { MASK, Masked } from './masked.tsx';

export const HIDDEN_VALUE = '••••••••';

export const isSecretName = (name: string): boolean => /pass|secret|token|key|credential|private/i.test(name);

/** Shows a value. If its name suggests a secret, it is masked until the user reveals it. */
export function MaskedValue({ name, value }: { readonly name: string; readonly value: string }) {
  const t = useTranslations('common');
  const [isShown, setShown] = useState(false);
  if (value === MASK) {
    return <Masked />;
  }
  if (!isSecretName(name)) {
    return <code className="break-all">{value}</code>;
  }
  return (
    <span className="inline-flex items-center gap-1">
      <code className="break-all">{isShown ? value : HIDDEN_VALUE}</code>
      <IconButton
        label={isShown ? t('hideValue', { name }) : t('showValue', { name })}
        className="-my-1"
        onClick={() => {
          setShown(!isShown);
        }}
      >
        {isShown ? <EyeOff size={14} /> : <Eye size={14} />}
      </IconButton>
    </span>
  );
}
