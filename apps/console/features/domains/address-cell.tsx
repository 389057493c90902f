'use client';

import { ExternalLink } from 'lucide-react';
import { useTranslations } from 'use-intl';

import type { DomainView } from '@skep/contract';

import { consoleHosts } from '../../components/cluster/port-links.ts';
import type { ServiceRow } from '../../live/rows.ts';
import { addressesOf, type Address } from './addresses.ts';

/** Shows an address, as a link that opens in a new tab if a browser can open it. */
export function AddressLink({ address: { text, url } }: { readonly address: Address }) {
  const t = useTranslations('domains');
  return url === undefined ? (
    <span className="truncate">{text}</span>
  ) : (
    <a
      href={url}
      target="_blank"
      rel="noreferrer"
      title={url}
      className="inline-flex min-h-6 max-w-full min-w-0 items-center gap-1.5 rounded-sm font-medium text-accent underline-offset-2 hover:underline"
    >
      <span className="truncate">{text}</span>
      <ExternalLink size={12} aria-hidden="true" className="shrink-0" />
      <span className="sr-only">{t('newTab')}</span>
    </a>
  );
}

interface AddressCellProps {
  readonly services: readonly ServiceRow[];
  /** Undefined while the domains load. */
  readonly domainsOf: ((id: string) => readonly DomainView[]) | undefined;
}

/** Shows the main address of some services, and the number of the others. */
export function AddressCell({ services, domainsOf }: AddressCellProps) {
  const t = useTranslations('service.summary');
  const domains = services.flatMap(({ id }) => domainsOf?.(id) ?? []);
  const [main, ...others] = addressesOf(services, domains, consoleHosts());
  if (main === undefined || domainsOf === undefined) {
    return domainsOf && <span className="text-muted">{t('internal')}</span>;
  }
  return (
    <span className="flex min-w-0 items-center gap-2">
      <AddressLink address={main} />
      {others.length === 0 ? null : (
        <span title={others.map(({ text }) => text).join('\n')} className="text-muted figures">
          +{others.length}
        </span>
      )}
    </span>
  );
}
