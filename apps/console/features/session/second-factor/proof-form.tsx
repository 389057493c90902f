'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { BodyOf, SecondFactorPrompt } from '@skep/contract';

import { useMutation } from '../../../api/use-request.ts';
import { Button } from '../../../ui/controls/button.tsx';
import { TextField } from '../../../ui/controls/field.tsx';
import { Form } from '../../../ui/controls/form.tsx';
import { FactorProblem } from './factor-problem.tsx';
import { usePasskeyBlocked, signChallenge } from './passkeys.ts';

export type Proof = BodyOf<'createRecoveryCodes'>;

interface ProofFormProps {
  readonly account: Omit<SecondFactorPrompt, 'step'>;
  /** The form asks for the password unless the user has just entered it. */
  readonly knownPassword?: string;
  readonly submit: string;
  readonly onProof: (proof: Proof) => Promise<void>;
}

/** Asks for a code or a passkey, if the user has a second factor. */
export function ProofForm({ account, knownPassword, submit, onProof }: ProofFormProps) {
  const t = useTranslations('secondFactor');
  const { username, hasTotp, passkeyOrigins } = account;
  const [password, setPassword] = useState(knownPassword ?? '');
  const [code, setCode] = useState('');
  const hasFactor = hasTotp || passkeyOrigins.length > 0;
  const action = useMutation(async (method: 'code' | 'passkey') => {
    await onProof(
      method === 'passkey'
        ? { password, passkey: await signChallenge(username, password) }
        : { password, ...(hasFactor ? { code } : {}) },
    );
  });
  const hasPasskeyHere = passkeyOrigins.includes(window.location.origin);
  return (
    <Form className="space-y-4" onSubmit={() => void action.run('code')}>
      {knownPassword === undefined ? (
        <TextField
          label={t('password')}
          type="password"
          autoComplete="current-password"
          required
          autoFocus
          value={password}
          onChange={setPassword}
        />
      ) : null}
      {hasPasskeyHere ? (
        <PasskeyButton
          hasPassword={password !== ''}
          isBusy={action.isBusy}
          onClick={() => void action.run('passkey')}
        />
      ) : passkeyOrigins.length > 0 ? (
        <p className="break-words text-muted">
          {t('passkeyElsewhere', { origins: passkeyOrigins.join(', ') })}
        </p>
      ) : null}
      {hasFactor ? (
        <TextField
          label={hasTotp ? t('code') : t('recoveryCode')}
          hint={hasTotp ? t('codeHint') : t('recoveryCodeHint')}
          autoComplete="one-time-code"
          autoCapitalize="none"
          maxLength={64}
          mono
          required
          autoFocus={knownPassword !== undefined}
          value={code}
          onChange={setCode}
        />
      ) : null}
      <FactorProblem error={action.error} />
      <Button
        type="submit"
        tone={hasPasskeyHere ? 'plain' : 'primary'}
        busy={action.isBusy}
        className="h-9! w-full"
      >
        {submit}
      </Button>
    </Form>
  );
}

interface PasskeyButtonProps {
  readonly hasPassword: boolean;
  readonly isBusy: boolean;
  readonly onClick: () => void;
}

function PasskeyButton({ hasPassword, isBusy, onClick }: PasskeyButtonProps) {
  const t = useTranslations('secondFactor');
  const blocked = usePasskeyBlocked() ?? (hasPassword ? undefined : t('passwordFirst'));
  return (
    <Button tone="primary" busy={isBusy} blocked={blocked} className="h-9! w-full" onClick={onClick}>
      {t('usePasskey')}
    </Button>
  );
}
