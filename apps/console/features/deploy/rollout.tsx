'use client';

import { useTranslations } from 'use-intl';

import { useDomainsOf } from '../../api/use-domains.ts';
import { FindingBanners } from '../../components/cluster/findings.tsx';
import { useRows, useSummary } from '../../live/live.tsx';
import { useHealthOf } from '../../live/use-health.ts';
import { routes } from '../../navigation/routes.ts';
import { Button, LinkButton } from '../../ui/controls/button.tsx';
import { Panel } from '../../ui/layout/panel.tsx';
import { LiveRegion } from '../../ui/status/live-region.tsx';
import { SlotBar } from '../../ui/status/slot-bar.tsx';
import { StateBadge } from '../../ui/status/state-badge.tsx';
import { AddressCell } from '../domains/address-cell.tsx';
import { OpenLink } from '../domains/open-link.tsx';

/** Panel that shows the progress of a newly created service. */
export function Rollout({ name, onAnother }: { readonly name: string; readonly onAnother: () => void }) {
  const t = useTranslations('deploy');
  const s = useTranslations('services');
  const services = useRows('services');
  const service = services.find((each) => each.spec.name === name);
  const summary = useSummary(service);
  const { findings } = useHealthOf('service', service?.id ?? '');
  const domains = useDomainsOf(service === undefined ? [] : [service]);
  if (service === undefined || summary === undefined) {
    return (
      <Panel title={t('rollout')}>
        <p className="text-muted">{t('planning')}</p>
      </Panel>
    );
  }
  const progress = s('tasksOf', { healthy: summary.healthy, desired: summary.desired });
  return (
    <Panel title={t('rollout')} isSpaced>
      <div className="flex items-baseline justify-between gap-3">
        <span className="text-md font-semibold">{name}</span>
        <StateBadge state={summary.state} />
      </div>
      {service.schedule === undefined ? (
        <>
          <SlotBar slots={summary.bar} label={progress} size="large" />
          <p className="figures">{progress}</p>
          <LiveRegion text={t('running', { healthy: summary.healthy, desired: summary.desired })} />
        </>
      ) : (
        <p role="status">{t('scheduled')}</p>
      )}
      <div aria-live="polite" className="space-y-3 empty:hidden">
        <FindingBanners findings={findings} />
      </div>
      <AddressCell services={[service]} domainsOf={() => domains.data ?? []} />
      <div className="flex flex-wrap gap-2">
        {summary.healthy > 0 ? <OpenLink domains={domains.data} services={[service]} tone="primary" /> : null}
        <LinkButton href={routes.service({ name })}>{t('open')}</LinkButton>
        <LinkButton href={routes.service({ name, tab: 'logs' })}>{s('logs')}</LinkButton>
        <Button onClick={onAnother}>{t('another')}</Button>
      </div>
    </Panel>
  );
}
