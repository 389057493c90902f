'use client';

import { useTranslations } from 'use-intl';

import type { VolumeTransferView } from '@skep/contract';

import { ShareBar } from '../../ui/charts/gauge.tsx';
import { useBytesText } from '../../ui/format/quantity.tsx';

export function TransferProgress({
  transfer: { bytes, totalBytes = 0 },
}: {
  readonly transfer: VolumeTransferView;
}) {
  const t = useTranslations('storage');
  const text = useBytesText();
  const label =
    totalBytes > 0
      ? t('copiedOf', { done: text(bytes), total: text(totalBytes) })
      : t('copied', { done: text(bytes) });
  return (
    <div className="flex items-center gap-3">
      <ShareBar
        isProgress
        share={totalBytes > 0 ? bytes / totalBytes : undefined}
        label={label}
        className="h-1.5 flex-1"
      />
      <span aria-hidden="true" className="text-xs text-muted figures">
        {label}
      </span>
    </div>
  );
}
