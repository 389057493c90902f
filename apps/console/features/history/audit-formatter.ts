'use client';

import { useMemo } from 'react';
import { useLocale, useTranslations } from 'use-intl';

import { describeDetail } from '@skep/reasons';
import { describeAction } from '@skep/reasons/actions';

import { labelPaths } from '../../edit/changes/field-labels.ts';
import { useReasonTexts } from '../../i18n/provider.tsx';
import type { FilterFields } from '../../ui/lists/filter.ts';
import { actorName } from './audit-actor.ts';
import type { AuditEntry } from './revertible.ts';

export interface AuditFormatter {
  readonly action: (entry: AuditEntry) => string;
  readonly detail: (entry: AuditEntry) => string;
  /** Returns an entry's filterable fields: its codes and their display texts. */
  readonly facts: (entry: AuditEntry) => FilterFields;
}

export function useAuditFormatter(): AuditFormatter {
  const texts = useReasonTexts();
  const language = useLocale() === 'fr' ? 'fr' : 'en';
  const fields = useTranslations('plan.fields');
  return useMemo(() => {
    const action = (entry: AuditEntry) => describeAction(entry.action, language) ?? entry.action;
    const detail = (entry: AuditEntry) => {
      const text = describeDetail(entry, texts);
      return entry.target.kind === 'service' && entry.outcome === 'ok' ? labelPaths(text, fields) : text;
    };
    return {
      action,
      detail,
      facts: (entry) => ({
        actor: [entry.actor.name, actorName(entry)],
        user: entry.user?.name,
        credential: entry.credential?.id,
        action: [entry.action, action(entry)],
        kind: entry.target.kind,
        target: entry.target.name,
        outcome: entry.outcome,
        detail: [detail(entry), entry.detail ?? ''],
        from: entry.actor.from,
        request: entry.requestId,
      }),
    };
  }, [texts, language, fields]);
}
