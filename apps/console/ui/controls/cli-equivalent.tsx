'use client';

import { useTranslations } from 'use-intl';

import { CopyField } from './copy.tsx';

/** Shows the CLI equivalent of a form or dialog, collapsed by default. */
export function CliEquivalent({ command }: { readonly command: string }) {
  const t = useTranslations('plan');
  return (
    <details>
      <summary className="inline-block rounded-sm text-xs text-muted underline-offset-2 hover:underline">
        {t('cli')}
      </summary>
      <div className="mt-2">
        <CopyField label={t('cli')} text={command} />
      </div>
    </details>
  );
}
