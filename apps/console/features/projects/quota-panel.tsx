'use client';

import { useState } from 'react';
import { useFormatter, useTranslations } from 'use-intl';

import type { QuotaView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { usePolling } from '../../api/use-polling.ts';
import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { Gauge, Gauges, ShareBar } from '../../ui/charts/gauge.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { useBytesText, useDuration } from '../../ui/format/quantity.tsx';
import { Banner, Fact, Facts, Panel } from '../../ui/layout/panel.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { useBlocked } from '../session/blocked.ts';
import { FIELD_NAMES, QUOTA_FIELDS, valueOf, type QuotaField } from './quota-form.ts';
import { kindOfViolation } from './quota-violation.ts';

const QuotaDialog = lazyDialog(async () => (await import('./quota-dialog.tsx')).QuotaDialog);

const POLL_INTERVAL_MS = 3_000;

/** Shows the usage of a project against its quota. */
export function QuotaPanel({ project }: { readonly project: string }) {
  const t = useTranslations('quota');
  const {
    data: view,
    error,
    reload,
  } = usePolling(
    `quota/${project}`,
    (signal) => call('getProjectQuota', { params: { project }, signal }),
    POLL_INTERVAL_MS,
  );
  const blocked = useBlocked('cluster.write');
  // The dialog keeps the quota that it opened with, so that saving detects a concurrent change.
  const [edited, setEdited] = useState<QuotaView>();
  const edit = (
    <Button blocked={blocked} onClick={() => setEdited(view)}>
      {t('edit')}
    </Button>
  );
  return (
    <Panel title={t('title')} actions={view === undefined ? null : edit} isSpaced>
      <InlineProblem error={error} />
      {view === undefined ? null : <QuotaDetails view={view} />}
      {edited === undefined ? null : (
        <QuotaDialog view={edited} onClose={() => setEdited(undefined)} onSaved={reload} />
      )}
    </Panel>
  );
}

function useValueText(): (field: QuotaField, value: number | readonly string[]) => string {
  const t = useTranslations('quota');
  const format = useFormatter();
  const bytes = useBytesText();
  const duration = useDuration();
  return (field, value) => {
    const [kind] = QUOTA_FIELDS[field];
    if (typeof value !== 'number') {
      return kind === 'keys' ? t('keys', { count: value.length }) : value.join(', ') || t('nothing');
    }
    if (kind === 'bytes' || kind === 'duration') {
      return (kind === 'bytes' ? bytes : duration)(value);
    }
    return format.number(kind === 'cpus' ? value / 1e9 : value);
  };
}

function Violation({
  violation,
  quota,
  usage,
}: Pick<QuotaView, 'quota' | 'usage'> & { readonly violation: QuotaView['violations'][number] }) {
  const t = useTranslations('quota');
  const text = useValueText();
  const { service = '', value = '', message } = violation;
  const kind = kindOfViolation(violation);
  if (kind === undefined) {
    return <li lang="en">{message}</li>;
  }
  if (kind.key !== 'exceeded') {
    return <li>{t(`violation.${kind.key}`, { service, value })}</li>;
  }
  const { field } = kind;
  const used = text(field, valueOf(usage, field) ?? 0);
  const limit = text(field, valueOf(quota, field) ?? 0);
  return <li>{t('violation.exceeded', { name: t(`fields.${field}`), used, limit })}</li>;
}

function QuotaDetails({ view: { quota, usage, violations } }: { readonly view: QuotaView }) {
  const t = useTranslations('quota');
  const text = useValueText();
  const rows = FIELD_NAMES.map((field) => ({
    field,
    name: t(`fields.${field}`),
    used: valueOf(usage, field),
    limit: valueOf(quota, field),
  }));
  const rules = rows.flatMap(({ field, name, used, limit }) =>
    used !== undefined || limit === undefined ? (
      []
    ) : (
      <Fact key={field} name={name}>
        {text(field, limit)}
      </Fact>
    ),
  );
  return (
    <>
      {Object.keys(quota).length === 0 ? <p className="text-muted">{t('none')}</p> : null}
      {violations.length === 0 ? null : (
        <Banner tone="warn">
          <p className="font-medium">{t('violations')}</p>
          <ul className="list-disc pl-5 break-words">
            {violations.map((violation) => (
              <Violation key={violation.message} violation={violation} quota={quota} usage={usage} />
            ))}
          </ul>
        </Banner>
      )}
      <Gauges>
        {rows.map(({ field, name, used, limit }) => {
          if (typeof used !== 'number') {
            return null;
          }
          const note = limit === undefined ? t('unlimited') : t('of', { limit: text(field, limit) });
          const share = typeof limit === 'number' ? used / Math.max(1, limit) : undefined;
          const bar = <ShareBar share={share} label={`${name} ${text(field, used)} ${note}`} />;
          return <Gauge key={field} name={name} value={text(field, used)} bar={bar} note={note} />;
        })}
      </Gauges>
      {rules.length === 0 ? null : <Facts>{rules}</Facts>}
    </>
  );
}
