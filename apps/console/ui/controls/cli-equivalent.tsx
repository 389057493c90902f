'use client';

import { useTranslations } from 'use-intl';

import { commandInProject } from '../../api/http.ts';
import { CopyField } from './copy.tsx';

/** Shows the CLI command or API request for a form or dialog, collapsed by default. */
export function CliEquivalent({ command, label }: { readonly command: string; readonly label?: string }) {
  const t = useTranslations('plan');
  return (
    <details>
      <summary className="inline-block rounded-sm text-xs text-muted underline-offset-2 hover:underline">
        {label ?? t('cli')}
      </summary>
      <div className="mt-2">
        <CopyField label={label ?? t('cli')} text={commandInProject(command)} />
      </div>
    </details>
  );
}
