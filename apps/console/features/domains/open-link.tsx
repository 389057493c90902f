'use client';

import { ExternalLink } from 'lucide-react';
import { useTranslations } from 'use-intl';

import type { DomainView } from '@skep/contract';

import { consoleHosts } from '../../components/cluster/port-links.ts';
import type { ServiceRow } from '../../live/rows.ts';
import { ExternalLinkButton, type ButtonTone } from '../../ui/controls/button.tsx';
import { addressesOf } from './addresses.ts';

interface OpenLinkProps {
  readonly domains: readonly DomainView[] | undefined;
  /** Without a domain, the button opens the first published HTTP port of these services. */
  readonly services?: readonly ServiceRow[];
  readonly tone?: ButtonTone;
}

/** Button that opens an application. It is absent if the application has no address. */
export function OpenLink({ domains, services = [], tone = 'plain' }: OpenLinkProps) {
  const t = useTranslations('domains');
  const url = addressesOf(services, domains ?? [], consoleHosts())[0]?.url;
  return url === undefined ? null : (
    <ExternalLinkButton href={url} tone={tone} icon={<ExternalLink size={14} strokeWidth={1.75} />}>
      {t('open')}
      <span className="sr-only">
        {' '}
        {url} {t('newTab')}
      </span>
    </ExternalLinkButton>
  );
}
