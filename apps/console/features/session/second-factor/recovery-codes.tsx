'use client';

import { useTranslations } from 'use-intl';

import { download } from '../../../ui/browser/download.ts';
import { Button } from '../../../ui/controls/button.tsx';
import { CopyButton } from '../../../ui/controls/copy.tsx';
import { Banner } from '../../../ui/layout/panel.tsx';

/** Shows new recovery codes. The manager cannot return them again. */
export function RecoveryCodes({
  codes,
  onDone,
}: {
  readonly codes: readonly string[];
  readonly onDone: () => void;
}) {
  const t = useTranslations('secondFactor');
  const text = `${codes.join('\n')}\n`;
  return (
    <div className="space-y-4">
      <Banner tone="warn" role="alert">
        {t('saveCodes')}
      </Banner>
      <ul
        aria-label={t('recoveryCodes')}
        className="grid gap-x-4 gap-y-1 text-center font-mono text-code sm:grid-cols-2"
      >
        {codes.map((code) => (
          <li key={code}>{code}</li>
        ))}
      </ul>
      <div className="flex items-center justify-center gap-2">
        <Button onClick={() => download('skep-recovery-codes.txt', text)}>{t('download')}</Button>
        <CopyButton text={text} />
      </div>
      <Button tone="primary" className="h-9! w-full" onClick={onDone}>
        {t('codesSaved')}
      </Button>
    </div>
  );
}
