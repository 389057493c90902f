'use client';

import { useFormatter, useTranslations } from 'use-intl';

import type { CertificateView } from '@skep/contract';

import type { DomainItem } from '../../api/use-domains.ts';
import { HealthBadge } from '../../components/cluster/findings.tsx';
import { useRow } from '../../live/live.tsx';
import { isAsleep } from '../../live/rows.ts';
import { Tooltip } from '../../ui/popups/tooltip.tsx';
import { AddressLink } from './address-cell.tsx';
import { certificateState, usesCertificate } from './domain-state.ts';

/** Shows a domain as a link that opens it in a new tab. A wildcard has no address, so it is plain text. */
export function DomainLink({ item: { domain, url } }: { readonly item: DomainItem }) {
  return <AddressLink address={{ text: domain, url }} />;
}

/** Shows where the requests go: the tasks and their port, the managers, or another address. */
export function Targets({ item: { redirectTo, service, targets, route } }: { readonly item: DomainItem }) {
  const t = useTranslations('domains');
  const row = useRow('services', service?.id);
  if (redirectTo !== undefined) {
    return t('redirects', { address: redirectTo.replace(/^https:\/\//, '') });
  }
  if (row !== undefined && isAsleep(row)) {
    return t('sleeping');
  }
  return service === undefined
    ? t('managers', { count: targets })
    : t('tasks', { count: targets, port: String(route.port) });
}

export function DomainCertificate({ item }: { readonly item: DomainItem }) {
  const t = useTranslations('domains');
  if (!usesCertificate(item)) {
    return (
      <span className="text-muted">
        {t(item.route.protocol === 'passthrough' ? 'passthrough' : 'httpOnly')}
      </span>
    );
  }
  return item.certificate === undefined ? (
    <span className="text-muted">{t('noCertificate')}</span>
  ) : (
    <CertificateBadge certificate={item.certificate} />
  );
}

/** Shows an expiry date, with the time in a tooltip. */
export function Expiry({ atMs }: { readonly atMs: number | undefined }) {
  const format = useFormatter();
  return atMs === undefined ? null : (
    <Tooltip text={format.dateTime(atMs, { dateStyle: 'medium', timeStyle: 'long', hourCycle: 'h23' })}>
      <time dateTime={new Date(atMs).toISOString()} className="whitespace-nowrap figures">
        {format.dateTime(atMs, { dateStyle: 'medium' })}
      </time>
    </Tooltip>
  );
}

/** Shows the expiry in a sentence, where no column header names it. */
export function ExpiryText({ atMs }: { readonly atMs: number | undefined }) {
  const t = useTranslations('domains');
  return atMs === undefined ? null : (
    <span className="text-muted">{t.rich('until', { date: () => <Expiry atMs={atMs} /> })}</span>
  );
}

export function CertificateBadge({ certificate }: { readonly certificate: CertificateView }) {
  return <HealthBadge kind="certificate" id={certificate.id} observed={certificateState(certificate)} />;
}
