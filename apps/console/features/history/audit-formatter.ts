'use client';

import { useMemo } from 'react';
import { useLocale } from 'use-intl';

import { describeDetail } from '@skep/reasons';
import { describeAction } from '@skep/reasons/actions';

import { call } from '../../api/call.ts';
import { useQuery } from '../../api/use-request.ts';
import { useLabels } from '../../components/changes/use-change-text.ts';
import { labelPaths } from '../../edit/changes/field-labels.ts';
import { useReasonTexts } from '../../i18n/provider.tsx';
import { OBJECT_ID, useNames } from '../../live/use-names.ts';
import type { FilterFields } from '../../ui/lists/filter.ts';
import { useCan } from '../session/session.tsx';
import { actorName } from './audit-actor.ts';
import type { AuditEntry } from './revertible.ts';

export interface AuditFormatter {
  /** Replaces the IDs in a text with names. */
  readonly named: (text?: string) => string;
  readonly action: (entry: AuditEntry) => string;
  readonly detail: (entry: AuditEntry) => string;
  /** Returns an entry's filterable fields: its codes and their display texts. */
  readonly facts: (entry: AuditEntry) => FilterFields;
}

/** `entries` supply the names of objects that have been removed. */
export function useAuditFormatter(entries: readonly AuditEntry[]): AuditFormatter {
  const texts = useReasonTexts();
  const language = useLocale() === 'fr' ? 'fr' : 'en';
  const labels = useLabels();
  const withNames = useNames();
  const users = useQuery(useCan('user.read') ? 'users' : undefined, (signal) =>
    call('listUsers', { signal }),
  ).data;
  return useMemo(() => {
    const known = [
      ...entries.flatMap(({ target, user, credential }) => [target, user, credential]),
      ...(users?.items ?? []),
    ];
    const names = new Map(known.flatMap((each) => (each?.name === undefined ? [] : [[each.id, each.name]])));
    const named = (text = '') => withNames(text).replaceAll(OBJECT_ID, (id) => names.get(id) ?? id);
    const action = (entry: AuditEntry) => describeAction(entry.action, language) ?? entry.action;
    const detail = (entry: AuditEntry) => {
      const text = describeDetail(entry, texts);
      return named(entry.outcome === 'ok' ? labelPaths(text, labels) : text);
    };
    return {
      named,
      action,
      detail,
      facts: (entry) => ({
        actor: [entry.actor.name, named(actorName(entry))],
        user: entry.user?.name,
        credential: entry.credential?.id,
        action: [entry.action, action(entry)],
        kind: entry.target.kind,
        target: entry.target.name,
        outcome: entry.outcome,
        detail: [detail(entry), entry.detail ?? ''],
        from: [entry.actor.from, named(entry.actor.from)],
        request: entry.requestId,
      }),
    };
  }, [texts, language, labels, withNames, entries, users]);
}
