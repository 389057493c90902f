'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { useQuery } from '../../api/use-request.ts';
import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { RelTime } from '../../ui/format/quantity.tsx';
import { Banner, Panel } from '../../ui/layout/panel.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { usePasskeyBlocked } from '../session/second-factor/passkeys.ts';
import type { FactorChange, FactorView } from './second-factor-dialog.tsx';

const SecondFactorDialog = lazyDialog(
  async () => (await import('./second-factor-dialog.tsx')).SecondFactorDialog,
);

/** With fewer recovery codes, the panel shows a warning. */
const CODES_LOW = 3;

/** Lists the user's second factors and recovery codes. */
export function SecondFactorPanel() {
  const t = useTranslations('secondFactor');
  const { data, error, reload } = useQuery('factors', (signal) => call('listSecondFactors', { signal }));
  const passkeyBlocked = usePasskeyBlocked();
  const [change, setChange] = useState<FactorChange>();
  if (data === undefined) {
    return <InlineProblem error={error} />;
  }
  const { factors, recoveryCodesLeft, isRequired } = data;
  const codesLeft = t('codesLeft', { count: recoveryCodesLeft });
  const removalBlocked = isRequired && factors.length === 1 ? t('lastFactor') : undefined;
  return (
    <Panel title={t('title')} isSpaced>
      <InlineProblem error={error} />
      {factors.length === 0 ? (
        <p className="text-muted">{t('emptyText')}</p>
      ) : (
        <>
          <ul className="space-y-3">
            {factors.map((factor) => (
              <FactorRow key={factor.id} factor={factor} blocked={removalBlocked} onRemove={setChange} />
            ))}
          </ul>
          {recoveryCodesLeft < CODES_LOW ? (
            <Banner tone="warn">{codesLeft}</Banner>
          ) : (
            <p className="text-muted">{codesLeft}</p>
          )}
        </>
      )}
      <div className="flex flex-wrap gap-2">
        <Button onClick={() => setChange({ kind: 'totp' })}>{t('add.totp')}</Button>
        <Button blocked={passkeyBlocked} onClick={() => setChange({ kind: 'passkey' })}>
          {t('add.passkey')}
        </Button>
        {factors.length === 0 ? null : (
          <Button onClick={() => setChange({ kind: 'recoveryCodes' })}>{t('replaceCodes')}</Button>
        )}
      </div>
      {passkeyBlocked === undefined ? null : <p className="text-xs text-muted">{passkeyBlocked}</p>}
      {change === undefined ? null : (
        <SecondFactorDialog
          change={change}
          factors={factors}
          onClose={() => {
            setChange(undefined);
            reload();
          }}
        />
      )}
    </Panel>
  );
}

interface FactorRowProps {
  readonly factor: FactorView;
  readonly blocked: string | undefined;
  readonly onRemove: (change: FactorChange) => void;
}

function FactorRow({ factor, blocked, onRemove }: FactorRowProps) {
  const t = useTranslations('secondFactor');
  const { id, type, name = t(`types.${type}`), origin, createdAtMs, lastUsedAtMs } = factor;
  return (
    <li className="flex items-center gap-3">
      <div className="min-w-0 flex-1 break-words">
        <p className="font-medium">{name}</p>
        <p className="text-xs text-muted">
          {origin === undefined ? null : `${t('passkeyFor', { origin })} · `}
          {lastUsedAtMs === undefined ? t('added') : t('lastUsed')}{' '}
          <RelTime atMs={lastUsedAtMs ?? createdAtMs} />
        </p>
      </div>
      <Button
        aria-label={t('removeTitle', { name })}
        blocked={blocked}
        onClick={() => onRemove({ kind: 'remove', id, name })}
      >
        {t('remove')}
      </Button>
    </li>
  );
}
