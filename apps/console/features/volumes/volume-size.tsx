'use client';

import { useTranslations } from 'use-intl';

import type { VolumeView } from '@skep/contract';

import { Bytes, RelTime } from '../../ui/format/quantity.tsx';

interface VolumeSizeProps {
  readonly volume: VolumeView;
  /** With the time at which it was counted. */
  readonly isWhole?: boolean;
}

/** Counting reads every folder, so the size is that of the last time. */
export function VolumeSize({ volume: { sizeBytes, measuredAtMs }, isWhole = false }: VolumeSizeProps) {
  const t = useTranslations('volumes');
  if (sizeBytes === undefined) {
    return <span className="text-muted">{t('unmeasured')}</span>;
  }
  return (
    <span>
      <Bytes value={sizeBytes} />
      {isWhole && measuredAtMs !== undefined ? (
        <span className="text-muted">
          {' '}
          ({t('measured')} <RelTime atMs={measuredAtMs} />)
        </span>
      ) : null}
    </span>
  );
}
