'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { ResponseOf } from '@skep/contract';

import { call } from '../../api/call.ts';
import { Button } from '../../ui/controls/button.tsx';
import { Dialog } from '../../ui/dialogs/dialog.tsx';
import { ConfirmFactor, type Enrollment } from '../session/second-factor/confirm-factor.tsx';
import { ProofForm, type Proof } from '../session/second-factor/proof-form.tsx';
import { RecoveryCodes } from '../session/second-factor/recovery-codes.tsx';
import { useMe } from '../session/session.tsx';

export type FactorView = ResponseOf<'listSecondFactors'>['factors'][number];

export type FactorChange =
  | { readonly kind: 'totp' | 'passkey' | 'recoveryCodes' }
  | { readonly kind: 'remove'; readonly id: string; readonly name: string };

interface SecondFactorDialogProps {
  readonly change: FactorChange;
  readonly factors: readonly FactorView[];
  readonly onClose: () => void;
}

/** Changes the user's second factors, after the user has authenticated again. */
export function SecondFactorDialog({ change, factors, onClose }: SecondFactorDialogProps) {
  const t = useTranslations('secondFactor');
  const c = useTranslations('common');
  const username = useMe()?.name ?? '';
  const [enrollment, setEnrollment] = useState<Enrollment>();
  const [codes, setCodes] = useState<readonly string[]>();
  const finish = ({ recoveryCodes }: { readonly recoveryCodes?: string[] | undefined }) =>
    recoveryCodes === undefined ? onClose() : setCodes(recoveryCodes);
  const onProof = async (proof: Proof) => {
    if (change.kind === 'remove') {
      await call('removeSecondFactor', { params: { factor: change.id }, body: proof });
      onClose();
    } else if (change.kind === 'recoveryCodes') {
      finish(await call('createRecoveryCodes', { body: proof }));
    } else {
      const body = { username, ...proof, type: change.kind, origin: window.location.origin };
      setEnrollment(await call('startEnrollment', { body }));
    }
  };
  const account = {
    username,
    hasTotp: factors.some(({ type }) => type === 'totp'),
    passkeyOrigins: [...new Set(factors.flatMap(({ origin }) => origin ?? []))],
  };
  if (codes !== undefined) {
    return (
      <Dialog key="codes" title={t('recoveryCodes')} isModal onClose={onClose}>
        <RecoveryCodes codes={codes} onDone={onClose} />
      </Dialog>
    );
  }
  const title =
    change.kind === 'remove'
      ? t('removeTitle', { name: change.name })
      : change.kind === 'recoveryCodes'
        ? t('replaceCodes')
        : t(`add.${change.kind}`);
  return (
    <Dialog title={title} onClose={onClose} footer={<Button onClick={onClose}>{c('cancel')}</Button>}>
      {enrollment === undefined ? (
        <div className="space-y-4">
          <p>{t(`effects.${effectOf(change, factors)}`)}</p>
          <ProofForm
            account={account}
            submit={change.kind === 'remove' ? t('remove') : t('continue')}
            onProof={onProof}
          />
        </div>
      ) : (
        <ConfirmFactor
          enrollment={enrollment}
          onConfirm={async (body) => finish(await call('createSecondFactor', { body }))}
        />
      )}
    </Dialog>
  );
}

function effectOf({ kind }: FactorChange, factors: readonly FactorView[]) {
  if (kind === 'recoveryCodes') {
    return kind;
  }
  if (kind === 'remove') {
    return factors.length === 1 ? 'last' : 'confirm';
  }
  if (kind === 'totp' && factors.some(({ type }) => type === kind)) {
    return 'replaceTotp';
  }
  return factors.length === 0 ? 'first' : 'confirm';
}
