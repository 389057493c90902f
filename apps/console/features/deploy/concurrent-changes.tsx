'use client';

import { principalName } from '@skep/reasons';
import { useMemo, useState } from 'react';
import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { useHistoryCaughtUp } from '../../api/use-history-caught-up.ts';
import { useQuery } from '../../api/use-request.ts';
import type { Conflict } from '../../edit/changes/rebase.ts';
import { formatShortChange } from '../../edit/changes/short-change.ts';
import { rebaseForm } from '../../edit/service/rebase-form.ts';
import type { ServiceForm } from '../../edit/service/service-form.ts';
import type { EditorState } from '../../edit/service/staged-changes.ts';
import type { ServiceRow } from '../../live/rows.ts';
import { routes } from '../../navigation/routes.ts';
import { Button, LinkButton } from '../../ui/controls/button.tsx';
import { RelTime } from '../../ui/format/quantity.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { MergeFields } from './merge-fields.tsx';

/** Maximum number of revisions searched for the authors of concurrent changes. */
const REVISIONS_MAX = 20;

interface ConcurrentChangesProps {
  readonly service: ServiceRow;
  readonly live: ServiceForm;
  readonly value: EditorState;
  readonly onChange: (value: EditorState) => void;
}

/** Banner that reports changes made to the service while the form was open, and offers to rebase. */
export function ConcurrentChanges({ service, live, value, onChange }: ConcurrentChangesProps) {
  const t = useTranslations('deploy');
  const [conflicts, setConflicts] = useState<readonly Conflict<ServiceForm>[]>([]);
  const merged = useMemo(() => rebaseForm(value.base, live, value.form), [value, live]);
  const changed = [...merged.taken, ...merged.conflicts.map(({ field }) => field)];
  const editors = useEditors(service, changed.length === 0 ? undefined : value.version);
  const fields = changed
    .map((field) =>
      `${t(`fields.${field}`)} ${formatShortChange(value.base[field], live[field]) ?? ''}`.trim(),
    )
    .join(', ');
  return (
    <>
      {changed.length === 0 ? null : (
        <Banner
          tone="warn"
          role="status"
          actions={
            <>
              <Button
                onClick={() => {
                  setConflicts(merged.conflicts);
                  onChange({ form: merged.value, base: live, version: service.version });
                }}
              >
                {t('rebase')}
              </Button>
              <LinkButton href={routes.service({ name: service.spec.name, tab: 'revisions' })}>
                {t('viewChange')}
              </LinkButton>
            </>
          }
        >
          <p className="font-semibold break-words">
            {editors === undefined
              ? t('concurrentChange', { fields })
              : t('concurrentChangeBy', { who: editors.who, fields })}{' '}
            <span aria-live="off" className="font-normal text-muted">
              <RelTime atMs={editors?.lastMs ?? service.updatedAtMs} />
            </span>
          </p>
          <p className="text-muted">{t('concurrentChangeText')}</p>
        </Banner>
      )}
      {conflicts.length === 0 ? null : (
        <MergeFields
          conflicts={conflicts}
          form={value.form}
          onChange={(form) => {
            onChange({ ...value, form });
          }}
          onDone={() => {
            setConflicts([]);
          }}
        />
      )}
    </>
  );
}

interface Editors {
  readonly who: string;
  readonly lastMs: number;
}

/**
 * Returns who changed the service after a version, or undefined if the history has no such revision or is unavailable.
 */
function useEditors(service: ServiceRow, since: number | undefined): Editors | undefined {
  const isWritten = useHistoryCaughtUp(service.version);
  const { data } = useQuery(
    since === undefined ? undefined : `${service.id} ${String(service.version)} ${String(isWritten)}`,
    (signal) =>
      call('listServiceRevisions', {
        params: { service: service.id },
        query: { limit: REVISIONS_MAX },
        signal,
      }),
  );
  const changes = (data?.items ?? []).filter(({ logIndex }) => since !== undefined && logIndex > since);
  const names = new Set(changes.map(({ actor }) => principalName(actor.name)));
  const [last] = changes;
  return last === undefined ? undefined : { who: [...names].join(', '), lastMs: last.atMs };
}
