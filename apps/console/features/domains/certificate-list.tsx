'use client';

import { RefreshCw } from 'lucide-react';
import { useMemo, useState } from 'react';
import { useTranslations } from 'use-intl';

import type { CertificateView } from '@skep/contract';

import { call } from '../../api/call.ts';
import type { PollingResult } from '../../api/use-polling.ts';
import { useMutation } from '../../api/use-request.ts';
import { findingNote } from '../../components/cluster/findings.tsx';
import { useHealth } from '../../live/use-health.ts';
import { IconButton, RemoveButton } from '../../ui/controls/button.tsx';
import { useConfirmation } from '../../ui/dialogs/use-confirmation.tsx';
import { DateTime } from '../../ui/format/quantity.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { Empty, QueryFrame } from '../../ui/layout/states.tsx';
import type { FilterFields } from '../../ui/lists/filter.ts';
import { ListScreen } from '../../ui/lists/list-screen.tsx';
import { useTextFilter } from '../../ui/lists/use-filtered.ts';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { stateOrder } from '../../ui/status/state-order.ts';
import { DataTable, RowCard, type Column } from '../../ui/table/data-table.tsx';
import { useBlocked } from '../session/blocked.ts';
import { Expiry, ExpiryText, CertificateBadge } from './domain-cells.tsx';
import { certificateState } from './domain-state.ts';

const NONE: readonly never[] = [];

function fieldsOf({ name, hosts, source, state }: CertificateView): FilterFields {
  return { name, host: hosts, source, state };
}

/** Lists the certificates, with actions that renew and remove them. */
export function CertificateList({ query }: { readonly query: PollingResult<readonly CertificateView[]> }) {
  const t = useTranslations('domains');
  const list = useTextFilter(query.data ?? NONE, fieldsOf);
  const columns = useColumns();
  const health = useHealth();
  const noteOf = ({ id }: CertificateView) =>
    findingNote(health.of('certificate', id).findings[0], { hasRemedy: true });
  const cannotRenew = useBlocked('service.operate');
  const cannotRemove = useBlocked('cluster.write');
  const [requested, setRequested] = useState<string>();
  const renewal = useMutation(async ({ id, name }: CertificateView) => {
    setRequested(undefined);
    await call('renewCertificate', { params: { certificate: id } });
    setRequested(name);
    query.reload();
  });
  const removal = useConfirmation(({ id, name, usedBy }: CertificateView) => ({
    title: t('removeTitle', { name }),
    text: usedBy === undefined ? t('removeUnused') : t('removeUsed', { count: usedBy.length }),
    command: `swarm certificate rm ${name.includes('*') ? `'${name}'` : name}`,
    act: async () => {
      await call('removeCertificate', { params: { certificate: id } });
      query.reload();
    },
  }));
  const actions = (certificate: CertificateView) => (
    <>
      {certificate.source === 'uploaded' ? null : (
        <IconButton
          label={t('renewOf', { name: certificate.name })}
          blocked={cannotRenew ?? (certificate.usedBy === undefined ? t('unusedText') : undefined)}
          busy={renewal.isBusy}
          onClick={() => void renewal.run(certificate)}
        >
          <RefreshCw size={14} />
        </IconButton>
      )}
      <RemoveButton
        label={t('removeOf', { name: certificate.name })}
        blocked={
          cannotRemove ??
          (certificate.source !== 'uploaded' && certificate.usedBy !== undefined ? t('inUse') : undefined)
        }
        onClick={() => removal.open(certificate)}
      />
    </>
  );
  return (
    <>
      <QueryFrame
        query={query}
        errorTitle={t('certificatesFailed')}
        rows={4}
        isEmpty={list.total === 0}
        empty={<Empty title={t('noCertificates')}>{t('noCertificatesText')}</Empty>}
      >
        <InlineProblem error={renewal.error ?? query.error} padding="px-4 pb-3 sm:px-6" />
        {requested === undefined ? null : (
          <div className="px-4 pb-3 sm:px-6">
            <Banner tone="ok" role="status">
              {t('renewalRequested', { name: requested })}
            </Banner>
          </div>
        )}
        <ListScreen list={list} label={t('filterCertificates')}>
          <DataTable
            label={t('tabs.certificates')}
            columns={columns}
            rows={list.shown}
            rowKey={({ id }) => id}
            note={noteOf}
            actions={actions}
            card={(certificate) => (
              <RowCard actions={actions(certificate)}>
                <p className="break-all">
                  <Name certificate={certificate} />
                </p>
                <p className="flex flex-wrap items-center gap-x-3 text-xs">
                  <CertificateBadge certificate={certificate} />
                  <ExpiryText atMs={certificate.notAfterMs} />
                  <span className="text-muted">{t(`sources.${certificate.source}`)}</span>
                </p>
                {noteOf(certificate)}
              </RowCard>
            )}
          />
        </ListScreen>
      </QueryFrame>
      {removal.dialog}
    </>
  );
}

/** Shows the name, and the hosts unless the name says it all. */
function Name({ certificate: { name, hosts, usedBy } }: { readonly certificate: CertificateView }) {
  const t = useTranslations('domains');
  return (
    <span className="mono" title={hosts.join(', ')}>
      <span className="font-medium">{name}</span>
      {usedBy === undefined ? <span className="font-sans text-muted"> {t('unused')}</span> : null}
      {hosts.every((host) => host === name) ? null : <span className="text-muted"> {hosts.join(', ')}</span>}
    </span>
  );
}

function useColumns(): readonly Column<CertificateView>[] {
  const t = useTranslations('domains');
  return useMemo(
    () => [
      {
        key: 'state',
        header: t('state'),
        width: '150px',
        cell: (certificate) => <CertificateBadge certificate={certificate} />,
        sort: (certificate) => stateOrder(certificateState(certificate), certificate.name),
      },
      {
        key: 'name',
        header: t('certificate'),
        cell: (certificate) => <Name certificate={certificate} />,
        sort: ({ name }) => name,
      },
      {
        key: 'source',
        header: t('source'),
        width: '110px',
        hideBelow: 'md',
        cell: ({ source }) => t(`sources.${source}`),
        sort: ({ source }) => source,
      },
      {
        key: 'issuer',
        header: t('issuer'),
        width: '190px',
        hideBelow: 'lg',
        cell: ({ issuer }) => <span title={issuer}>{issuer}</span>,
        sort: ({ issuer }) => issuer ?? '',
      },
      {
        key: 'expires',
        header: t('expires'),
        width: '120px',
        cell: ({ notAfterMs }) => <Expiry atMs={notAfterMs} />,
        sort: ({ notAfterMs }) => notAfterMs ?? Number.MAX_SAFE_INTEGER,
      },
      {
        key: 'next',
        header: t('nextAttempt'),
        width: '190px',
        hideBelow: 'lg',
        cell: ({ nextAttemptAtMs }) =>
          nextAttemptAtMs === undefined ? null : <DateTime atMs={nextAttemptAtMs} />,
        sort: ({ nextAttemptAtMs }) => nextAttemptAtMs ?? Number.MAX_SAFE_INTEGER,
      },
    ],
    [t],
  );
}
