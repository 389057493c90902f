'use client';

import { useTranslations } from 'use-intl';

import type { AuditVerification } from '@skep/contract';

import { call } from '../../api/call.ts';
import { useQuery } from '../../api/use-request.ts';
import { CliEquivalent } from '../../ui/controls/cli-equivalent.tsx';
import { CopyField } from '../../ui/controls/copy.tsx';
import { Dialog } from '../../ui/dialogs/dialog.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { Pending } from '../../ui/layout/states.tsx';

/** Verifies the hash chain, and shows the result. */
export function AuditVerifyDialog({ onClose }: { readonly onClose: () => void }) {
  const t = useTranslations('auditLog');
  const query = useQuery('audit verification', (signal) => call('verifyAudit', { query: {}, signal }));
  return (
    <Dialog title={t('verifyTitle')} description={t('verifyText')} onClose={onClose}>
      <div className="space-y-3">
        {query.data === undefined ? (
          <Pending query={query} errorTitle={t('verifyFailed')} rows={3} />
        ) : (
          <Result report={query.data} />
        )}
        <CliEquivalent command="swarm audit verify" />
      </div>
    </Dialog>
  );
}

function Result({ report }: { readonly report: AuditVerification }) {
  const t = useTranslations('auditLog');
  const { manager, verified, unchained, branches, problems, problemCount, head } = report;
  return (
    <>
      <Banner tone={problemCount === 0 ? 'ok' : 'bad'} role="status">
        <p className="font-semibold">
          {t(problemCount === 0 ? 'intact' : 'broken', { manager, count: problemCount })}
        </p>
        <ul>
          {problems.map(({ type, id = '', from = 0, to = 0 }) => (
            <li key={`${id} ${String(to)}`}>{t(`problems.${type}`, { id, from, to })}</li>
          ))}
        </ul>
      </Banner>
      {problems.some(({ type }) => type === 'missing') ? <p>{t('missingHint')}</p> : null}
      <p>{t('verified', { count: verified })}</p>
      {unchained > 0 ? <p>{t('unchained', { count: unchained })}</p> : null}
      {problemCount === 0 && branches > 0 ? <p>{t('branches', { count: branches })}</p> : null}
      <CopyField label={t('head', { number: head.number })} text={head.hash} hasVisibleLabel />
    </>
  );
}
