'use client';

import { useTranslations } from 'use-intl';

import { Dialog } from '../../ui/dialogs/dialog.tsx';
import { DateTime } from '../../ui/format/quantity.tsx';
import { Fact, Facts } from '../../ui/layout/panel.tsx';
import { actorName } from './audit-actor.ts';
import { useAuditFormatter } from './audit-formatter.ts';
import type { AuditEntry } from './revertible.ts';

const CREDENTIAL_TYPES = ['session', 'token', 'certificate', 'unix'] as const;

/** Shows who made a request, with which credential, and the old and new values. */
export function AuditEntryDialog({
  entry,
  onClose,
}: {
  readonly entry: AuditEntry;
  readonly onClose: () => void;
}) {
  const t = useTranslations('auditLog');
  const history = useTranslations('history');
  const formatter = useAuditFormatter();
  const { actor, user, credential, target, chain, changes = [] } = entry;
  const type = CREDENTIAL_TYPES.find((each) => each === credential?.type);
  const facts = [
    [history('actor'), actorName(entry)],
    [t('user'), user?.name],
    [
      type === undefined ? credential?.type : t(`credentials.${type}`),
      credential?.name === undefined ? credential?.id : `${credential.name} (${credential.id})`,
    ],
    [history('from'), `${actor.from} (${history(`via.${actor.via}`)})`],
    [history('target'), target.name ?? target.id],
    [t('project'), entry.project],
    [t('detail'), formatter.detail(entry)],
    [t('request'), entry.requestId],
    [t('number'), chain?.number],
    [t('hash'), chain?.hash],
  ] as const;
  return (
    <Dialog title={formatter.action(entry)} width="wide" onClose={onClose}>
      <Facts>
        <Fact name={history('time')}>
          <DateTime atMs={entry.atMs} hasSeconds />
        </Fact>
        {facts.map(([name, value]) =>
          value === undefined || value === '' ? null : (
            <Fact key={name} name={name}>
              <span className="break-all">{value}</span>
            </Fact>
          ),
        )}
      </Facts>
      {changes.length === 0 ? null : <Changes changes={changes} />}
      {entry.hasMoreChanges === true ? <p className="text-muted">{t('moreChanges')}</p> : null}
    </Dialog>
  );
}

function Changes({ changes }: { readonly changes: NonNullable<AuditEntry['changes']> }) {
  const t = useTranslations('auditLog');
  return (
    <table aria-label={t('changes')} className="mt-3 w-full table-fixed text-left">
      <thead className="text-xs text-muted">
        <tr>
          {(['field', 'before', 'after'] as const).map((column) => (
            <th key={column} scope="col" className="pb-1 font-medium">
              {t(column)}
            </th>
          ))}
        </tr>
      </thead>
      <tbody className="align-top break-all">
        {changes.map(({ kind, name, path, before, after }) => (
          <tr key={`${kind} ${name} ${path} ${String(after === undefined)}`} className="border-t border-line">
            <th scope="row" className="py-1 pr-3 font-normal">
              <span className="block text-xs text-muted">{`${kind} ${name}`}</span>
              <code>{path}</code>
            </th>
            <Value text={before} />
            <Value text={after} />
          </tr>
        ))}
      </tbody>
    </table>
  );
}

function Value({ text }: { readonly text: string | undefined }) {
  const t = useTranslations('auditLog');
  return (
    <td className="py-1 pr-3">
      {text === undefined ? <span className="text-muted">{t('unset')}</span> : <code>{text}</code>}
    </td>
  );
}
