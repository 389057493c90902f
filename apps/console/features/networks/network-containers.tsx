'use client';

import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { usePolled } from '../../api/use-polled.ts';
import type { NetworkRow } from '../../live/rows.ts';
import { routes } from '../../navigation/routes.ts';
import { EntityLink } from '../../ui/layout/page.tsx';
import { Panel } from '../../ui/layout/panel.tsx';

const PACE_MS = 5_000;

/** Containers that have joined a network by themselves; nothing where there are none, as mostly. */
export function NetworkContainers({ network }: { readonly network: NetworkRow }) {
  const t = useTranslations('networks');
  const { data } = usePolled(
    network.spec.attachable === true ? network.id : undefined,
    (signal) => call('listNetworkContainers', { params: { network: network.id }, signal }),
    () => PACE_MS,
  );
  const items = data?.items ?? [];
  return items.length === 0 ? null : (
    <Panel title={t('containers')}>
      <ul>
        {items.map(({ id, name, nodeId, node, addresses, isRunning }) => (
          <li key={id} className="flex min-h-6 items-center justify-between gap-3">
            <span className="truncate">
              {name}{' '}
              <EntityLink href={routes.node({ name: node, id: nodeId })} className="font-normal! text-muted">
                {node}
              </EntityLink>
              {isRunning ? null : <span className="text-muted"> {t('isStopped')}</span>}
            </span>
            <code className="text-muted">{addresses.join(', ')}</code>
          </li>
        ))}
      </ul>
    </Panel>
  );
}
