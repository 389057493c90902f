'use client';

import { useTranslations } from 'use-intl';

import { ApiError } from '../../../api/http.ts';
import { InlineProblem, errorsByField, toProblem } from '../../../ui/status/problem.tsx';
import { detailOf } from './prompt.ts';

const REJECTIONS = ['wrong', 'replayed', 'wrongRecoveryCode', 'wrongPasskey', 'changed', 'expired'] as const;

function reasonOf(error: unknown) {
  if (error instanceof DOMException) {
    return error.name === 'InvalidStateError' ? 'duplicatePasskey' : 'browser';
  }
  const rejection = REJECTIONS.find((each) => each === detailOf(error, 'rejection'));
  if (rejection !== undefined || 'code' in errorsByField(error)) {
    return rejection ?? 'wrong';
  }
  return ['unauthenticated', 'permission_denied'].includes(toProblem(error).code) ? 'password' : undefined;
}

/** Shows why a password, a code or a passkey was not accepted. */
export function FactorProblem({ error }: { readonly error: unknown }) {
  const t = useTranslations('secondFactor');
  const reason = error === undefined ? undefined : reasonOf(error);
  const seconds = detailOf(error, 'retryAfterSeconds');
  const detail =
    typeof seconds === 'number'
      ? t('tooManyAttempts', { seconds })
      : reason === undefined
        ? undefined
        : t(`errors.${reason}`);
  return (
    <InlineProblem
      error={
        detail === undefined
          ? error
          : new ApiError({ title: '', status: 0, code: 'invalid_argument', detail })
      }
    />
  );
}
