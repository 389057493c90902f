'use client';

import { ownValue } from '@skep/kernel/json';
import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { StackSourceView } from '@skep/contract';
import { hideSecrets } from '@skep/kernel/hide-secrets';

import { call } from '../../api/call.ts';
import { currentData, useQuery } from '../../api/use-request.ts';
import { ChangeLine } from '../../components/changes/change-line.tsx';
import { TextDiff } from '../../components/changes/text-diff.tsx';
import { CopyButton } from '../../ui/controls/copy.tsx';
import { ViewSwitch } from '../../ui/controls/view-switch.tsx';
import { Loading } from '../../ui/layout/states.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';

interface RevisionTextProps {
  readonly name: string;
  readonly revision: number;
  readonly current: number;
}

/** Shows a revision's Compose file, in full or as a diff against the deployed one. */
export function RevisionText({ name, revision, current }: RevisionTextProps) {
  const t = useTranslations('revisions');
  const [view, setView] = useState<'changes' | 'text'>(revision === current ? 'text' : 'changes');
  const query = useQuery(`${name} ${String(revision)} ${String(current)}`, (signal) =>
    Promise.all(
      [revision, current].map((each) =>
        call('getStackSource', { params: { stack: name }, query: { revision: each }, signal }),
      ),
    ),
  );
  const [shown, running] = currentData(query) ?? [];
  if (shown === undefined || running === undefined) {
    return query.error === undefined ? <Loading rows={3} /> : <InlineProblem error={query.error} />;
  }
  return (
    <div className="mt-2 space-y-2">
      <div className="flex items-center gap-2">
        {revision === current ? null : (
          <ViewSwitch
            label={t('view', { revision })}
            value={view}
            options={[
              { value: 'changes', label: t('againstCurrent', { current }) },
              { value: 'text', label: t('fullFile') },
            ]}
            onChange={setView}
          />
        )}
        <span className="ml-auto">
          <CopyButton text={shown.source} label={t('copyText', { revision })} />
        </span>
      </div>
      {view === 'changes' ? (
        <Changes from={running} to={shown} />
      ) : (
        <pre
          // The block scrolls, so it must be focusable.
          tabIndex={0}
          role="group"
          aria-label={t('textOf', { revision })}
          className="max-h-[60vh] overflow-auto rounded-sm border border-line bg-bg px-3 py-2 leading-5"
        >
          {hideSecrets(shown.source)}
        </pre>
      )}
    </div>
  );
}

function Changes({ from, to }: { readonly from: StackSourceView; readonly to: StackSourceView }) {
  const t = useTranslations('revisions');
  const [before, after] = [from.variables ?? {}, to.variables ?? {}];
  const variables = [...new Set([...Object.keys(before), ...Object.keys(after)])]
    .filter((name) => ownValue(before, name) !== ownValue(after, name))
    .sort();
  return (
    <>
      {from.source === to.source ? (
        <p className="text-muted">{t('sameText', { current: from.revision })}</p>
      ) : (
        <TextDiff
          label={t('againstCurrent', { current: from.revision })}
          before={from.source}
          after={to.source}
        />
      )}
      {variables.length === 0 ? null : (
        <ul className="text-xs">
          {variables.map((name) => (
            <ChangeLine
              key={name}
              isUserDefined
              path={name}
              before={ownValue(before, name)}
              after={ownValue(after, name)}
            />
          ))}
        </ul>
      )}
    </>
  );
}
