'use client';

import { useState } from 'react';
import { encode } from 'uqr';
import { useTranslations } from 'use-intl';

import type { BodyOf, ResponseOf } from '@skep/contract';

import { useMutation } from '../../../api/use-request.ts';
import { Button } from '../../../ui/controls/button.tsx';
import { CopyField } from '../../../ui/controls/copy.tsx';
import { TextField } from '../../../ui/controls/field.tsx';
import { Form } from '../../../ui/controls/form.tsx';
import { FactorProblem } from './factor-problem.tsx';
import { createPasskey } from './passkeys.ts';

export type Enrollment = ResponseOf<'startEnrollment'>;

interface ConfirmFactorProps {
  readonly enrollment: Enrollment;
  readonly onConfirm: (body: BodyOf<'createSecondFactor'>) => Promise<void>;
}

/** The second step of an enrollment: the user enters a code of the new secret, or creates the passkey. */
export function ConfirmFactor({
  enrollment: { ticket, totp, passkeyOptions },
  onConfirm,
}: ConfirmFactorProps) {
  const t = useTranslations('secondFactor');
  const [text, setText] = useState('');
  const action = useMutation(async () => {
    await onConfirm(
      totp === undefined
        ? { ticket, passkey: await createPasskey(passkeyOptions), name: text.trim() || t('types.passkey') }
        : { ticket, code: text },
    );
  });
  const field = { maxLength: 64, autoFocus: true, value: text, onChange: setText };
  return (
    <Form className="space-y-4" onSubmit={() => void action.run()}>
      {totp === undefined ? (
        <TextField
          label={t('passkeyName')}
          hint={t('passkeyNameHint', { origin: window.location.origin })}
          {...field}
        />
      ) : (
        <>
          <p>{t('scan')}</p>
          <QrCode text={totp.uri} label={t('qrCode')} />
          <CopyField label={t('key')} text={totp.secret} />
          <TextField
            label={t('appCode')}
            autoComplete="one-time-code"
            inputMode="numeric"
            mono
            required
            {...field}
          />
        </>
      )}
      <FactorProblem error={action.error} />
      <Button type="submit" tone="primary" busy={action.isBusy} className="h-9! w-full">
        {totp === undefined ? t('createPasskey') : t('verify')}
      </Button>
    </Form>
  );
}

/** The QR code is black on white in every theme, because some scanners cannot read an inverted code. */
function QrCode({ text, label }: { readonly text: string; readonly label: string }) {
  const { data, size } = encode(text, { border: 4 });
  const path = data.flatMap((row, y) =>
    row.flatMap((isDark, x) => (isDark ? `M${String(x)} ${String(y)}h1v1h-1z` : [])),
  );
  return (
    <svg
      role="img"
      aria-label={label}
      viewBox={`0 0 ${String(size)} ${String(size)}`}
      shapeRendering="crispEdges"
      className="mx-auto block size-52 rounded-sm"
    >
      <rect width={size} height={size} fill="white" />
      <path d={path.join('')} fill="black" />
    </svg>
  );
}
