'use client';

import { Eye, EyeOff } from 'lucide-react';
import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { hideSecrets } from '@skep/kernel/hide-secrets';

import { IconButton } from './button.tsx';
import { MASK, Masked } from './masked.tsx';

/** Shows a value. A secret in it is hidden until the user reveals it. */
export function MaskedValue({ name, value }: { readonly name: string; readonly value: string }) {
  const t = useTranslations('common');
  const [isShown, setShown] = useState(false);
  if (value === MASK) {
    return <Masked />;
  }
  const hidden = hideSecrets(value, name);
  if (hidden === value) {
    return <code className="break-all">{value}</code>;
  }
  return (
    <span className="inline-flex items-center gap-1">
      <code className="break-all">{isShown ? value : hidden}</code>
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
