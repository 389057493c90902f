'use client';

import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { useQuery } from '../../api/use-request.ts';
import { DriftTable } from '../../components/changes/drift-table.tsx';
import { useRows } from '../../live/live.tsx';
import type { ServiceRow } from '../../live/rows.ts';
import { routes } from '../../navigation/routes.ts';
import { LinkButton } from '../../ui/controls/button.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { useForbidden } from '../session/blocked.ts';
import { driftOf } from './drift.ts';

interface ServiceDriftProps {
  readonly service: ServiceRow;
  /** Name of the service's stack. */
  readonly stack: string;
}

/** Banner that shows how a service differs from its stack's Compose file. It needs the `stack.write` permission. */
export function ServiceDrift({ service, stack }: ServiceDriftProps) {
  const t = useTranslations('service.drift');
  const forbidden = useForbidden('stack.write');
  const revision = useRows('stacks').find(({ name }) => name === stack)?.revision;
  // Key on the spec only, because the rest of a service changes with every step of an update.
  const { data: plan, error } = useQuery(
    revision === undefined || forbidden !== undefined
      ? undefined
      : `${stack} ${String(revision)} ${JSON.stringify(service.spec)}`,
    (signal) =>
      call('planStack', { params: { stack }, body: { revision: revision ?? 0, reset: true }, signal }),
  );
  const drift = plan === undefined || error !== undefined ? undefined : driftOf(plan, service.spec.name);
  if (drift === undefined || revision === undefined) {
    return null;
  }
  return (
    <Banner tone="warn" role="status">
      <p className="font-semibold">
        {drift.kind === 'unnamed'
          ? t('unnamed', { revision })
          : t('fields', { count: drift.changes.length, revision })}
      </p>
      {drift.kind === 'unnamed' ? null : (
        <details>
          <summary className="inline-block rounded-sm text-muted underline-offset-2 hover:underline">
            {t('showDifferences')}
          </summary>
          <DriftTable objects={[{ name: service.spec.name, changes: drift.changes }]} />
        </details>
      )}
      <LinkButton href={routes.stack({ name: stack, tab: 'source' })} className="mt-2">
        {t('openSource')}
      </LinkButton>
    </Banner>
  );
}
