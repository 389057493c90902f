'use client';

import { Download } from 'lucide-react';
import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import { download } from '../../ui/browser/download.ts';
import { Button } from '../../ui/controls/button.tsx';
import { DateTime } from '../../ui/format/quantity.tsx';
import { matchesFilter, parseFilter } from '../../ui/lists/filter.ts';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { PAGES_MAX, buildAuditFile, type AuditContinuation } from './audit-file.ts';
import { useAuditFormatter } from './audit-formatter.ts';

const PAGE_SIZE = 1_000;

/** An exported file that reached the page limit. */
interface TruncatedFile {
  readonly number: number;
  readonly filter: string;
  readonly rest: AuditContinuation;
}

/** Button that exports the filtered audit log as NDJSON, newest first. A large log is split into several files. */
export function AuditExport() {
  const t = useTranslations('history');
  const { facts } = useAuditFormatter([]);
  const [truncated, setTruncated] = useState<TruncatedFile>();
  const action = useMutation(async (previous: TruncatedFile | undefined) => {
    const filter = previous?.filter ?? new URLSearchParams(window.location.search).get('q') ?? '';
    const terms = parseFilter(filter);
    const { text, rest } = await buildAuditFile(
      (cursor) =>
        call('listAudit', { query: { limit: PAGE_SIZE, ...(cursor === undefined ? {} : { cursor }) } }),
      (entry) => matchesFilter(terms, facts(entry)),
      previous?.rest.cursor,
    );
    const number = (previous?.number ?? 0) + 1;
    const day = new Date().toISOString().slice(0, 10);
    download(`audit-${day}${number === 1 ? '' : `-${String(number)}`}.ndjson`, text, 'application/x-ndjson');
    setTruncated(rest && { number, filter, rest });
  });
  const icon = <Download size={14} strokeWidth={1.75} />;
  return (
    <>
      <InlineProblem error={action.error} />
      {truncated === undefined ? null : (
        <>
          <p role="status" className="min-w-0 text-muted">
            {t.rich('exportTruncated', {
              count: PAGES_MAX * PAGE_SIZE,
              time: () => <DateTime atMs={truncated.rest.reachedMs} />,
            })}
          </p>
          <Button icon={icon} busy={action.isBusy} onClick={() => void action.run(truncated)}>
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
