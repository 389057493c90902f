'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { Plan, PlanAction } from '@skep/contract';

import { call } from '../../api/call.ts';
import { useQuery } from '../../api/use-request.ts';
import { Changes } from '../../components/changes/plan-panel.tsx';
import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { toProblem, useProblemText } from '../../ui/status/problem.tsx';
import { useBlocked } from '../session/blocked.ts';

const DeployRevision = lazyDialog(async () => (await import('./deploy-revision.tsx')).DeployRevision);

interface StackDriftProps {
  readonly name: string;
  readonly revision: number;
  /** Cache key that changes with any service of the stack. */
  readonly state: string;
}

/** Banner that shows a stack's drift, which is the plan of redeploying its current revision with `reset`. */
export function StackDrift({ name, revision, state }: StackDriftProps) {
  const t = useTranslations('stacks');
  const problemText = useProblemText();
  const blocked = useBlocked('stack.write');
  const [isOpen, setOpen] = useState(false);
  const plan = useQuery<Plan>(`${name} ${String(revision)} ${state}`, (signal) =>
    call('planStack', { params: { stack: name }, body: { revision, reset: true }, signal }),
  );
  const [blocker] = plan.data?.blockers ?? [];
  const errorMessage = plan.error === undefined ? blocker?.message : problemText(toProblem(plan.error));
  if (errorMessage !== undefined) {
    return (
      <Banner tone="off" role="status">
        <p className="font-semibold">{t('notCompared')}</p>
        <p className="break-words text-muted">{errorMessage}</p>
      </Banner>
    );
  }
  const different = (plan.data?.actions ?? []).filter(({ op }) => op !== 'keep');
  if (different.length === 0) {
    return null;
  }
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
        <ul className="mt-1 space-y-1">
          {different.map((action) => (
            <Difference key={`${action.kind} ${action.name}`} action={action} />
          ))}
        </ul>
      </Banner>
      {isOpen ? (
        <DeployRevision name={name} revision={revision} current={revision} onClose={() => setOpen(false)} />
      ) : null}
    </>
  );
}

function Difference({ action: { op, kind, name, changes } }: { readonly action: PlanAction }) {
  const t = useTranslations('stacks');
  const p = useTranslations('plan');
  return (
    <li>
      <span className="text-muted">{p(`kind.${kind}`)}</span> <code className="font-semibold">{name}</code>{' '}
      {op === 'create' ? t('onlyInSource') : op === 'remove' ? t('onlyRunning') : null}
      <Changes changes={changes} />
    </li>
  );
}
