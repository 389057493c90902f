'use client';

import { useTranslations } from 'use-intl';

import type { VolumeView } from '@skep/contract';

import { Bytes, RelTime } from '../../ui/format/quantity.tsx';

interface VolumeSizeProps {
  readonly volume: VolumeView;
  /** Also shows when the size was measured. */
  readonly isExpanded?: boolean;
}

/** Shows the last measured size. It is not live, because measuring walks every directory. */
export function VolumeSize({ volume: { sizeBytes, measuredAtMs }, isExpanded = false }: VolumeSizeProps) {
  const t = useTranslations('volumes');
  if (sizeBytes === undefined) {
    return <span className="text-muted">{t('unmeasured')}</span>;
  }
  return (
    <span>
      <Bytes value={sizeBytes} />
      {isExpanded && measuredAtMs !== undefined ? (
        <span className="text-muted">
          {' '}
          ({t('measured')} <RelTime atMs={measuredAtMs} />)
        </span>
      ) : null}
    </span>
  );
}
