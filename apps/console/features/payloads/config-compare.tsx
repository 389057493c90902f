'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { currentData, useQuery } from '../../api/use-request.ts';
import { TextDiff } from '../../components/changes/text-diff.tsx';
import { textOfBase64 } from '../../edit/files/base64.ts';
import { Loading } from '../../ui/layout/states.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { VersionSelect } from './version-select.tsx';
import type { VersionedPayload } from './versions.ts';

interface ConfigCompareProps {
  readonly versioned: VersionedPayload;
}

/** Shows the diff between two versions of a config, initially the latest two. */
export function ConfigCompare({ versioned }: ConfigCompareProps) {
  const t = useTranslations('payloads');
  const newest = versioned.payload.id;
  const [before, setBefore] = useState(versioned.former[0]?.payload.id ?? newest);
  const [after, setAfter] = useState(newest);
  const query = useQuery(`${before} ${after}`, async (signal) => {
    const [one, other] = await Promise.all(
      [before, after].map((config) => call('getConfig', { params: { config }, signal })),
    );
    return { before: one?.data ?? '', after: other?.data ?? '', isMasked: one?.isMasked === true };
  });
  // Undefined while loading, so that the previous pair's diff is never shown.
  const pair = currentData(query);
  return (
    <section aria-label={t('compare')} className="space-y-3">
      <div className="flex flex-wrap gap-3">
        <VersionSelect label={t('compareFrom')} versioned={versioned} value={before} onChange={setBefore} />
        <VersionSelect label={t('compareTo')} versioned={versioned} value={after} onChange={setAfter} />
      </div>
      {query.isLoading ? <Loading rows={3} /> : null}
      {pair === undefined ? null : <Difference {...pair} />}
      <InlineProblem error={query.error} />
    </section>
  );
}

/** Shows the diff of two base64 values. */
function Difference({
  before,
  after,
  isMasked,
}: {
  readonly before: string;
  readonly after: string;
  readonly isMasked: boolean;
}) {
  const t = useTranslations('payloads');
  const c = useTranslations('common');
  if (isMasked) {
    return <p className="text-muted">{c('maskedText')}</p>;
  }
  if (before === after) {
    return <p className="text-muted">{t('same')}</p>;
  }
  const [one, other] = [textOfBase64(before), textOfBase64(after)];
  return one === undefined || other === undefined ? (
    <p className="text-muted">{t('differentBinary')}</p>
  ) : (
    <TextDiff label={t('compare')} before={one} after={other} />
  );
}
