'use client';

import { useRouter } from 'next/navigation';
import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { routes } from '../../../navigation/routes.ts';
import { TextField } from '../../../ui/controls/field.tsx';
import { GitSetup } from './git-setup.tsx';

export function NewGitStack() {
  const t = useTranslations('stackEditor');
  const router = useRouter();
  const [name, setName] = useState('');
  return (
    <GitSetup
      name={name.trim()}
      onDone={() => {
        router.push(routes.stack({ name: name.trim() }));
      }}
    >
      <TextField
        label={t('name')}
        hint={t('nameHint')}
        mono
        autoFocus
        className="max-w-72"
        example="shop"
        value={name}
        onChange={setName}
      />
    </GitSetup>
  );
}
