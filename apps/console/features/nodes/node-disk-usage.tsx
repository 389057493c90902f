'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { useQuery } from '../../api/use-request.ts';
import { MissingBanner } from '../../components/cluster/missing-nodes.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { useBytesText } from '../../ui/format/quantity.tsx';
import { Fact, Facts, Panel } from '../../ui/layout/panel.tsx';
import { Loading } from '../../ui/layout/states.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';

/** Shows what uses the disk of a node. It measures only on request, because that walks every volume. */
export function NodeDiskUsage({ nodeId }: { readonly nodeId: string }) {
  const t = useTranslations('hosts');
  const bytes = useBytesText();
  const [requests, setRequests] = useState(0);
  const { data, error, isLoading } = useQuery(
    requests === 0 ? undefined : `${nodeId} ${String(requests)}`,
    (signal) => call('getDiskUsage', { query: { node: [nodeId] }, signal }),
  );
  return (
    <Panel
      title={t('diskUsage')}
      actions={<Button onClick={() => setRequests(requests + 1)}>{t('measure')}</Button>}
    >
      {requests === 0 ? <p className="text-muted">{t('diskUsageHint')}</p> : null}
      <InlineProblem error={error} />
      {isLoading ? <Loading rows={3} /> : null}
      {isLoading || data === undefined ? null : (
        <>
          <MissingBanner missing={data.missing} />
          <Facts>
            {data.items.map(({ kind, sizeBytes, reclaimableBytes, unmeasured }) => (
              <Fact key={kind} name={kind === 'container' ? t('diskContainers') : t(`kind.${kind}`)}>
                {t(unmeasured === undefined ? 'diskUsed' : 'diskUsedAtLeast', {
                  size: bytes(sizeBytes),
                  reclaimable: bytes(reclaimableBytes),
                })}
              </Fact>
            ))}
          </Facts>
        </>
      )}
    </Panel>
  );
}
