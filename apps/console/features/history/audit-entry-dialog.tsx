'use client';

import { useTranslations } from 'use-intl';

import { useChangeText } from '../../components/changes/use-change-text.ts';
import { Dialog } from '../../ui/dialogs/dialog.tsx';
import { DateTime } from '../../ui/format/quantity.tsx';
import { Fact, Facts } from '../../ui/layout/panel.tsx';
import { actorName } from './audit-actor.ts';
import type { AuditFormatter } from './audit-formatter.ts';
import type { AuditEntry } from './revertible.ts';

const CREDENTIAL_TYPES = ['session', 'token', 'certificate', 'unix'] as const;

interface AuditEntryDialogProps {
  readonly entry: AuditEntry;
  readonly formatter: AuditFormatter;
  readonly onClose: () => void;
}

/** Values are stored as JSON, and a long one is cut. */
function parsed(text: string | undefined): unknown {
  try {
    return text === undefined ? undefined : JSON.parse(text);
  } catch {
    return text;
  }
}

/** Shows who made a request, with which credential, and the old and new values. */
export function AuditEntryDialog({ entry, formatter, onClose }: AuditEntryDialogProps) {
  const t = useTranslations('auditLog');
  const history = useTranslations('history');
  const { named } = formatter;
  const { actor, user, credential, target, chain, changes = [] } = entry;
  const type = CREDENTIAL_TYPES.find((each) => each === credential?.type);
  const facts = [
    [history('actor'), named(actorName(entry))],
    [t('user'), user?.name],
    [
      type === undefined ? credential?.type : t(`credentials.${type}`),
      credential?.name === undefined ? credential?.id : `${credential.name} (${credential.id})`,
    ],
    [history('from'), `${named(actor.from)} (${history(`via.${actor.via}`)})`],
    [history('target'), target.name ?? named(target.id)],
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
      {changes.length === 0 ? null : <Changes changes={changes} named={named} />}
      {entry.hasMoreChanges === true ? <p className="text-muted">{t('moreChanges')}</p> : null}
    </Dialog>
  );
}

function Changes({ changes = [], named }: Pick<AuditEntry, 'changes'> & Pick<AuditFormatter, 'named'>) {
  const changeText = useChangeText();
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
      <tbody className="align-top wrap-anywhere">
        {changes.map(({ kind, name, path, before, after }) => {
          const { label, from, to } = changeText({ path, before: parsed(before), after: parsed(after) });
          return (
            <tr
              key={`${kind} ${name} ${path} ${String(after === undefined)}`}
              className="border-t border-line"
            >
              <th scope="row" title={path} className="py-1 pr-3 font-normal">
                <span className="block text-xs text-muted">{`${changeText({ path: kind }).label} ${named(name)}`}</span>
                {label}
              </th>
              {[from, to].map((text, at) => (
                <td key={at} className="py-1 pr-3">
                  {text === '' ? (
                    <span className="text-muted">{t('unset')}</span>
                  ) : (
                    <code>{named(text)}</code>
                  )}
                </td>
              ))}
            </tr>
          );
        })}
      </tbody>
    </table>
  );
}
