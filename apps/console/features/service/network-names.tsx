'use client';

import { useTranslations } from 'use-intl';

import { useRows } from '../../live/live.tsx';
import type { ServiceRow } from '../../live/rows.ts';

export function NetworkNames({ spec }: Pick<ServiceRow, 'spec'>) {
  const t = useTranslations('service');
  const networks = useRows('networks');
  const names = (spec.task.networks ?? []).map(
    ({ target }) => networks.find(({ id }) => id === target)?.spec.name ?? target,
  );
  return names.length === 0 ? <span className="text-muted">{t('none')}</span> : names.join(', ');
}
