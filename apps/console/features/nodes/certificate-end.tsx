'use client';

import { useFormatter, useTranslations } from 'use-intl';

import { useNow } from '../../live/clock.ts';
import type { NodeRow } from '../../live/rows.ts';
import { useDuration } from '../../ui/format/quantity.tsx';
import { certificateLife } from './certificate-life.ts';

interface CertificateEndProps {
  readonly certificate: NonNullable<NodeRow['certificate']>;
}

/** The day on which a node's certificate ends, how long that is, and whether the node should have renewed it. */
export function CertificateEnd({ certificate }: CertificateEndProps) {
  const t = useTranslations('nodes.certificate');
  const format = useFormatter();
  const duration = useDuration();
  const nowMs = useNow(60_000);
  const life = certificateLife(certificate, nowMs);
  return (
    <>
      {format.dateTime(certificate.expiresAtMs, { dateStyle: 'long' })}
      <span className={life === 'good' ? 'block text-xs text-muted' : 'block text-xs text-bad'}>
        {t(life, { time: duration(certificate.expiresAtMs - nowMs) })}
      </span>
    </>
  );
}
