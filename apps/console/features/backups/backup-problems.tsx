'use client';

import { useTranslations } from 'use-intl';

import type { BackupProblem } from '@skep/model';

import { ServerText } from '../../ui/controls/problem-scope.tsx';
import { Banner } from '../../ui/layout/panel.tsx';

/** Shows what the alerts and `swarm doctor` report about backups, with one banner for each kind. */
export function BackupProblems({ problems }: { readonly problems: readonly BackupProblem[] }) {
  const t = useTranslations('backups');
  return [...Map.groupBy(problems, ({ kind }) => kind)].map(([kind, group]) => (
    <Banner
      key={kind}
      tone={['failed', 'incomplete', 'damaged'].includes(kind) ? 'bad' : 'warn'}
      role="alert"
    >
      <p className="font-semibold">{t(`problems.${kind}`)}</p>
      {group.map(({ message }) => (
        <p key={message} className="break-words text-muted">
          <ServerText text={message} />
        </p>
      ))}
    </Banner>
  ));
}
