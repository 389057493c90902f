'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { DriftTable } from '../../components/changes/drift-table.tsx';
import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { useBlocked } from '../session/blocked.ts';
import type { StackDriftState } from './use-stack-drift.ts';

const DeployRevision = lazyDialog(async () => (await import('./deploy-revision.tsx')).DeployRevision);

interface StackDriftProps {
  readonly name: string;
  readonly revision: number;
  readonly drift: StackDriftState;
}

/** Banner that shows how a stack differs from its Compose file. */
export function StackDrift({ name, revision, drift }: StackDriftProps) {
  const t = useTranslations('stacks');
  const p = useTranslations('plan');
  const blocked = useBlocked('stack.write');
  const [isOpen, setOpen] = useState(false);
  if (drift.status === 'failed') {
    return (
      <Banner tone="off" role="status">
        <p className="font-semibold">{t('notCompared')}</p>
        <p className="break-words text-muted">{drift.reason}</p>
      </Banner>
    );
  }
  if (drift.status !== 'drifted') {
    return null;
  }
  const unmatched = drift.objects.filter(({ changes }) => changes.length === 0);
  return (
    <>
      <Banner
        tone="warn"
        role="status"
        actions={
          <Button blocked={blocked} onClick={() => setOpen(true)}>
            {t('reset')}
          </Button>
        }
      >
        <p className="font-semibold">{t('drifted', { revision })}</p>
        {unmatched.map(({ op, kind, name: object }) => (
          <p key={`${kind} ${object}`} className="mt-1 break-words">
            <span className="text-muted">{p(`kind.${kind}`)}</span>{' '}
            <code className="font-semibold">{object}</code>{' '}
            {t(op === 'create' ? 'onlyInSource' : op === 'remove' ? 'onlyRunning' : 'differs')}
          </p>
        ))}
        <DriftTable objects={drift.objects} />
      </Banner>
      {isOpen ? (
        <DeployRevision name={name} revision={revision} current={revision} onClose={() => setOpen(false)} />
      ) : null}
    </>
  );
}
