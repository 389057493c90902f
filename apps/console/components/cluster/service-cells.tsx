'use client';

import { useTranslations } from 'use-intl';

import { splitImage } from '../../live/rows.ts';
import { Tooltip } from '../../ui/popups/tooltip.tsx';

/**
 * Shortens an image reference by eliding the registry host, then the middle. Keeps the tag. A `suffix` that is shown
 * after the name takes precedence over the host, but not over the rest.
 */
export function middleEllipsis(full: string, max: number, suffix = ''): string {
  if (full.length + suffix.length <= max) {
    return full;
  }
  const text = full.replace(/^[^/]*[.:][^/]*\//, '…/');
  if (text.length <= max) {
    return text;
  }
  const tail = Math.ceil((max - 1) * 0.6);
  return `${text.slice(0, max - 1 - tail)}…${text.slice(-tail)}`;
}

export function ImageName({ image, max = 34 }: { readonly image: string; readonly max?: number }) {
  const { name, digest } = splitImage(image);
  const suffix = digest === undefined ? '' : ` ${digest}`;
  return (
    <Tooltip text={<code>{image}</code>}>
      <span className="mono whitespace-nowrap">
        {middleEllipsis(name, max, suffix)}
        {digest === undefined ? null : <span className="text-muted">{suffix}</span>}
      </span>
    </Tooltip>
  );
}

/** Replaces the task count of a sleeping service or stack, which would read as an outage. */
export function OnDemand() {
  const t = useTranslations('services');
  return <span className="whitespace-nowrap text-muted">{t('onDemand')}</span>;
}
