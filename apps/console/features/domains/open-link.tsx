'use client';

import { ExternalLink } from 'lucide-react';
import { useTranslations } from 'use-intl';

import type { DomainView } from '@skep/contract';

import { ExternalLinkButton } from '../../ui/controls/button.tsx';
import { mainUrlOf } from './domain-state.ts';

/** Button that opens the application behind these domains. It is absent if none has an address. */
export function OpenLink({ domains }: { readonly domains: readonly DomainView[] | undefined }) {
  const t = useTranslations('domains');
  const url = mainUrlOf(domains ?? []);
  return url === undefined ? null : (
    <ExternalLinkButton href={url} icon={<ExternalLink size={14} strokeWidth={1.75} />}>
      {t('open')}
      <span className="sr-only">
        {' '}
        {url} {t('newTab')}
      </span>
    </ExternalLinkButton>
  );
}
