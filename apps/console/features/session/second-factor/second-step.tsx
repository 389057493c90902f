'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { SecondFactorPrompt } from '@skep/contract';

import { call } from '../../../api/call.ts';
import { useMutation } from '../../../api/use-request.ts';
import { Button } from '../../../ui/controls/button.tsx';
import { ConfirmFactor, type Enrollment } from './confirm-factor.tsx';
import { FactorProblem } from './factor-problem.tsx';
import { usePasskeyBlocked } from './passkeys.ts';
import { ProofForm } from './proof-form.tsx';
import { RecoveryCodes } from './recovery-codes.tsx';

interface SecondStepProps {
  readonly prompt: SecondFactorPrompt;
  readonly password: string;
  /** Called when the browser has a session. */
  readonly onDone: () => Promise<void>;
  readonly onBack: () => void;
}

/** The part of a sign-in after the password: the user presents a second factor, or sets one up. */
export function SecondStep(props: SecondStepProps) {
  const t = useTranslations('secondFactor');
  const { prompt, password, onDone, onBack } = props;
  if (prompt.step === 'enroll') {
    return <FirstEnrollment {...props} />;
  }
  return (
    <div className="space-y-4">
      <p>{t('verifyText', { name: prompt.username })}</p>
      <ProofForm
        account={prompt}
        knownPassword={password}
        submit={t('verify')}
        onProof={async (proof) => {
          await call('signIn', { body: { username: prompt.username, ...proof } });
          await onDone();
        }}
      />
      <p className="text-xs text-muted">{t('lostText')}</p>
      <Button onClick={onBack}>{t('back')}</Button>
    </div>
  );
}

function FirstEnrollment({ prompt: { username }, password, onDone, onBack }: SecondStepProps) {
  const t = useTranslations('secondFactor');
  const passkeyBlocked = usePasskeyBlocked();
  const [enrollment, setEnrollment] = useState<Enrollment>();
  const [codes, setCodes] = useState<readonly string[]>();
  const start = useMutation(async (type: 'totp' | 'passkey') => {
    const body = { username, password, type, origin: window.location.origin };
    setEnrollment(await call('startEnrollment', { body }));
  });
  if (codes !== undefined) {
    return <RecoveryCodes codes={codes} onDone={() => void onDone()} />;
  }
  if (enrollment !== undefined) {
    return (
      <div className="space-y-4">
        <ConfirmFactor
          enrollment={enrollment}
          onConfirm={async (body) =>
            setCodes((await call('completeEnrollment', { body })).recoveryCodes ?? [])
          }
        />
        <Button onClick={() => setEnrollment(undefined)}>{t('back')}</Button>
      </div>
    );
  }
  const choice = { busy: start.isBusy, className: 'h-9! w-full' };
  return (
    <div className="space-y-4">
      <p role="status">{t('enrollText', { name: username })}</p>
      <Button {...choice} tone="primary" onClick={() => void start.run('totp')}>
        {t('add.totp')}
      </Button>
      <Button {...choice} blocked={passkeyBlocked} onClick={() => void start.run('passkey')}>
        {t('add.passkey')}
      </Button>
      {passkeyBlocked === undefined ? null : <p className="text-xs text-muted">{passkeyBlocked}</p>}
      <FactorProblem error={start.error} />
      <Button onClick={onBack}>{t('back')}</Button>
    </div>
  );
}
