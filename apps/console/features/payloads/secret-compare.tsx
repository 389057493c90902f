'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import { toBase64 } from '../../edit/files/base64.ts';
import { Button } from '../../ui/controls/button.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { useBlocked } from '../session/blocked.ts';
import { PayloadValueFields, usePayloadValue } from './payload-value.tsx';
import { VersionSelect } from './version-select.tsx';
import type { VersionedPayload } from './versions.ts';

/** Option value for comparing with an entered value instead of a version. */
const TYPED = '';

/** The inputs of a comparison: the secret, the other version and the entered value. */
type Inputs = readonly unknown[];

/** Form that checks whether a secret equals an entered value or another version, without revealing it. */
export function SecretCompare({ versioned }: { readonly versioned: VersionedPayload }) {
  const t = useTranslations('payloads');
  const blocked = useBlocked('secret.write');
  const [secret, setSecret] = useState(versioned.payload.id);
  const [other, setOther] = useState(TYPED);
  const [result, setResult] = useState<{ readonly to: Inputs; readonly isEqual: boolean }>();
  const value = usePayloadValue('secret');
  const { text, file, isTrimmed } = value;
  const inputs: Inputs = other === TYPED ? [secret, other, text, file, isTrimmed] : [secret, other];
  const action = useMutation(async () => {
    setResult(undefined);
    const { isEqual } = await call('compareSecret', {
      params: { secret },
      body: other === TYPED ? { data: toBase64(value.bytes) } : { secret: other },
    });
    setResult({ to: inputs, isEqual });
  });
  // The result is valid only while the inputs are unchanged.
  const isSame =
    result?.to.length === inputs.length && result.to.every((part, at) => part === inputs[at])
      ? result.isEqual
      : undefined;
  return (
    <form
      aria-label={t('compare')}
      className="space-y-3"
      onSubmit={(event) => {
        event.preventDefault();
      }}
    >
      <div className="flex flex-wrap gap-3">
        <VersionSelect label={t('compareFrom')} versioned={versioned} value={secret} onChange={setSecret} />
        <VersionSelect
          label={t('compareTo')}
          versioned={versioned}
          value={other}
          onChange={setOther}
          extraOptions={<option value={TYPED}>{t('compareTyped')}</option>}
        />
      </div>
      {other === TYPED ? <PayloadValueFields kind="secret" value={value} /> : null}
      <div className="flex flex-wrap items-center gap-3">
        <Button
          busy={action.isBusy}
          blocked={blocked ?? (other === TYPED && value.bytes.length === 0 ? t('valueEmpty') : undefined)}
          onClick={() => void action.run()}
        >
          {t('compareNow')}
        </Button>
        <span role="status">{isSame === undefined ? null : t(isSame ? 'same' : 'different')}</span>
      </div>
      <InlineProblem error={action.error} />
    </form>
  );
}
