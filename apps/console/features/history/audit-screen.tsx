'use client';

import { Info, Undo2 } from 'lucide-react';
import { useMemo, useState } from 'react';
import { useTranslations } from 'use-intl';

import type { ResponseOf } from '@skep/contract';
import type { ViewState } from '@skep/reasons';

import { call } from '../../api/call.ts';
import { useMutation, useQuery } from '../../api/use-request.ts';
import { useConnection } from '../../live/live.tsx';
import { routes } from '../../navigation/routes.ts';
import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { Button, IconButton, LinkButton } from '../../ui/controls/button.tsx';
import { MutedTime, RelTime } from '../../ui/format/quantity.tsx';
import { Page } from '../../ui/layout/page.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { Empty, Pending } from '../../ui/layout/states.tsx';
import { ListScreen } from '../../ui/lists/list-screen.tsx';
import { useTextFilter } from '../../ui/lists/use-filtered.ts';
import { toProblem } from '../../ui/status/problem.tsx';
import { StateBadge } from '../../ui/status/state-badge.tsx';
import { DataTable, type Column } from '../../ui/table/data-table.tsx';
import { actorName } from './audit-actor.ts';
import { AuditExport } from './audit-export.tsx';
import { useAuditFormatter, type AuditFormatter } from './audit-formatter.ts';
import { revertibleOf, type AuditEntry } from './revertible.ts';

const RevertDialog = lazyDialog(async () => (await import('./revert-dialog.tsx')).RevertDialog);

const EntryDialog = lazyDialog(async () => (await import('./audit-entry-dialog.tsx')).AuditEntryDialog);
const VerifyDialog = lazyDialog(async () => (await import('./audit-verify-dialog.tsx')).AuditVerifyDialog);
const SettingsDrawer = lazyDialog(async () => (await import('./audit-settings.tsx')).AuditSettings);

const PAGE_SIZE = 200;

const OUTCOMES: Readonly<Record<AuditEntry['outcome'], ViewState>> = {
  ok: { family: 'ok', glyph: 'complete', label: 'outcome.ok' },
  denied: { family: 'warn', glyph: 'rejected', label: 'outcome.denied' },
  failed: { family: 'bad', glyph: 'failed', label: 'outcome.failed' },
};

/** Page that shows the audit log, or a banner while the history database is down. */
export function AuditScreen() {
  const t = useTranslations('history');
  const { deps } = useConnection();
  const first = useQuery(`audit ${deps.db}`, (signal) =>
    call('listAudit', { query: { limit: PAGE_SIZE }, signal }),
  );
  const isDown =
    deps.db === 'down' || (first.error !== undefined && toProblem(first.error).code === 'unavailable');
  return (
    <Page title={t('audit')} actions={<Actions hasEntries={first.data !== undefined} />}>
      {isDown && first.data === undefined ? (
        <div className="px-4 sm:px-6">
          <Banner tone="warn" role="status" actions={<Button onClick={first.reload}>{t('retry')}</Button>}>
            <p className="font-semibold">{t('databaseDown')}</p>
            <p className="text-muted">{t('databaseDownText')}</p>
          </Banner>
        </div>
      ) : null}
      {first.data === undefined && !(isDown && first.error !== undefined) ? (
        <Pending query={first} errorTitle={t('auditFailed')} />
      ) : null}
      {first.data === undefined ? null : (
        <>
          {isDown ? (
            <div className="px-4 pb-3 sm:px-6">
              <Banner tone="warn" role="status">
                {t('databaseDown')}
              </Banner>
            </div>
          ) : null}
          <Entries first={first.data} key={first.data.items[0]?.id ?? ''} />
        </>
      )}
    </Page>
  );
}

function Actions({ hasEntries }: { readonly hasEntries: boolean }) {
  const t = useTranslations('auditLog');
  const [open, setOpen] = useState<'verify' | 'settings'>();
  const close = () => setOpen(undefined);
  return (
    <>
      {hasEntries ? (
        <>
          <AuditExport />
          <Button onClick={() => setOpen('verify')}>{t('verify')}</Button>
        </>
      ) : null}
      <Button onClick={() => setOpen('settings')}>{t('settings')}</Button>
      {open === 'verify' ? <VerifyDialog onClose={close} /> : null}
      {open === 'settings' ? <SettingsDrawer onClose={close} /> : null}
    </>
  );
}

function useColumns(formatter: AuditFormatter): readonly Column<AuditEntry>[] {
  const t = useTranslations('history');
  return useMemo(
    () => [
      {
        key: 'at',
        header: t('time'),
        width: '130px',
        cell: (entry) => <MutedTime atMs={entry.atMs} />,
      },
      {
        key: 'outcome',
        header: t('outcome'),
        width: '110px',
        cell: (entry) => <StateBadge state={OUTCOMES[entry.outcome]} />,
      },
      {
        key: 'actor',
        header: t('actor'),
        width: '190px',
        cell: (entry) => (
          <span className="whitespace-nowrap" title={entry.actor.name}>
            {formatter.named(actorName(entry))}
          </span>
        ),
      },
      {
        key: 'action',
        header: t('action'),
        width: '220px',
        cell: (entry) => <span title={entry.action}>{formatter.action(entry)}</span>,
      },
      {
        key: 'target',
        header: t('target'),
        cell: (entry) => (
          <span className="font-medium">{entry.target.name ?? formatter.named(entry.target.id)}</span>
        ),
      },
      {
        key: 'from',
        header: t('from'),
        width: '180px',
        hideBelow: 'xl',
        cell: (entry) => (
          <span className="whitespace-nowrap text-muted">
            <code>{formatter.named(entry.actor.from)}</code> {t(`via.${entry.actor.via}`)}
          </span>
        ),
      },
    ],
    [t, formatter],
  );
}

function Entries({ first }: { readonly first: ResponseOf<'listAudit'> }) {
  const t = useTranslations('history');
  const [reverted, setReverted] = useState<AuditEntry>();
  const [inspected, setInspected] = useState<AuditEntry>();
  const buttons = (entry: AuditEntry) => (
    <>
      <RevertButton entry={entry} onRevert={setReverted} />
      <IconButton label={t('showDetails')} onClick={() => setInspected(entry)}>
        <Info size={14} strokeWidth={1.75} />
      </IconButton>
    </>
  );
  const [older, setOlder] = useState<readonly AuditEntry[]>([]);
  const [next, setNext] = useState(first.next);
  const loadMore = useMutation(async () => {
    const page = await call('listAudit', {
      query: { limit: PAGE_SIZE, ...(next === undefined ? {} : { cursor: next }) },
    });
    setOlder([...older, ...page.items]);
    setNext(page.next);
  });
  const all = useMemo(() => [...first.items, ...older], [first.items, older]);
  const formatter = useAuditFormatter(all);
  const columns = useColumns(formatter);
  const list = useTextFilter(all, formatter.facts);
  const revertible = reverted === undefined ? undefined : revertibleOf(reverted);
  return (
    <>
      <ListScreen
        list={list}
        label={t('filterAudit')}
        example="outcome:denied, actor:admin"
        empty={<Empty title={t('noAudit')}>{t('noAuditText')}</Empty>}
      >
        <DataTable
          label={t('audit')}
          columns={columns}
          rows={list.shown}
          rowKey={(entry) => entry.id}
          note={(entry) => {
            const detail = formatter.detail(entry);
            return detail === '' ? null : (
              <span className="block truncate text-muted" title={detail}>
                └ {detail}
              </span>
            );
          }}
          actions={buttons}
          card={(entry) => (
            <div className="space-y-0.5">
              <div className="flex items-baseline justify-between gap-3">
                <span>{formatter.action(entry)}</span>
                <StateBadge state={OUTCOMES[entry.outcome]} />
              </div>
              <p className="font-medium">{entry.target.name ?? ''}</p>
              <p className="text-xs break-words text-muted empty:hidden">{formatter.detail(entry)}</p>
              <p className="flex justify-between text-xs text-muted">
                <span>{formatter.named(actorName(entry))}</span>
                <RelTime atMs={entry.atMs} />
              </p>
              <div className="-ml-2.5 flex items-center">{buttons(entry)}</div>
            </div>
          )}
        />
      </ListScreen>
      {next === undefined ? null : (
        <div className="px-4 py-3 sm:px-6">
          <Button busy={loadMore.isBusy} onClick={() => void loadMore.run()}>
            {t('older')}
          </Button>
        </div>
      )}
      {inspected === undefined ? null : (
        <EntryDialog formatter={formatter} entry={inspected} onClose={() => setInspected(undefined)} />
      )}
      {reverted === undefined || revertible === undefined || revertible.kind === 'stack' ? null : (
        <RevertDialog
          revertible={revertible}
          name={reverted.target.name ?? revertible.id}
          onClose={() => {
            setReverted(undefined);
          }}
        />
      )}
    </>
  );
}

interface RevertButtonProps {
  readonly entry: AuditEntry;
  readonly onRevert: (entry: AuditEntry) => void;
}

/** Button that reverts a change, if its audit entry has enough data. For a stack it links to the revisions. */
function RevertButton({ entry, onRevert }: RevertButtonProps) {
  const t = useTranslations('history');
  const revertible = revertibleOf(entry);
  const icon = <Undo2 size={14} strokeWidth={1.75} />;
  if (revertible === undefined) {
    return null;
  }
  return revertible.kind === 'stack' ? (
    <LinkButton tone="ghost" icon={icon} href={routes.stack({ name: revertible.name, tab: 'revisions' })}>
      {t('revert')}
    </LinkButton>
  ) : (
    <Button
      tone="ghost"
      icon={icon}
      aria-label={t('revertOf', { name: entry.target.name ?? revertible.id })}
      onClick={() => {
        onRevert(entry);
      }}
    >
      {t('revert')}
    </Button>
  );
}
