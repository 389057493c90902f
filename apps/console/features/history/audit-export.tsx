'use client';

import { Download } from 'lucide-react';
import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { useAction } from '../../api/use-call.ts';
import { download } from '../../ui/browser/download.ts';
import { Button } from '../../ui/controls/button.tsx';
import { Moment } from '../../ui/format/quantity.tsx';
import { matchesFilter, parseFilter } from '../../ui/lists/filter.ts';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { useTeller } from './audit-entry.ts';
import { PAGES_MAX, auditFile, type AuditRest } from './audit-file.ts';

const PAGE_SIZE = 1_000;

/** An exported file that reached the page limit. */
interface FullFile {
  readonly number: number;
  readonly filter: string;
  readonly rest: AuditRest;
}

/** Button that exports the filtered audit log as NDJSON, newest first. A large log is split into several files. */
export function AuditExport() {
  const t = useTranslations('history');
  const { facts } = useTeller();
  const [full, setFull] = useState<FullFile>();
  const action = useAction(async (before: FullFile | undefined) => {
    const filter = before?.filter ?? new URLSearchParams(window.location.search).get('q') ?? '';
    const terms = parseFilter(filter);
    const { text, rest } = await auditFile(
      (cursor) =>
        call('listAudit', { query: { limit: PAGE_SIZE, ...(cursor === undefined ? {} : { cursor }) } }),
      (entry) => matchesFilter(terms, facts(entry)),
      before?.rest.cursor,
    );
    const number = (before?.number ?? 0) + 1;
    const day = new Date().toISOString().slice(0, 10);
    download(`audit-${day}${number === 1 ? '' : `-${String(number)}`}.ndjson`, text, 'application/x-ndjson');
    setFull(rest && { number, filter, rest });
  });
  const icon = <Download size={14} strokeWidth={1.75} />;
  return (
    <>
      <InlineProblem error={action.error} />
      {full === undefined ? null : (
        <>
          <p role="status" className="min-w-0 text-muted">
            {t.rich('exportCut', {
              count: PAGES_MAX * PAGE_SIZE,
              time: () => <Moment atMs={full.rest.reachedMs} />,
            })}
          </p>
          <Button icon={icon} busy={action.isBusy} onClick={() => void action.run(full)}>
            {t('exportOlder')}
          </Button>
        </>
      )}
      <Button icon={icon} busy={action.isBusy} onClick={() => void action.run(undefined)}>
        {t('export')}
      </Button>
    </>
  );
}
