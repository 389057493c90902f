'use client';

import { History } from 'lucide-react';
import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { DeploymentView } from '@skep/contract';

import { useExplainFinding } from '../../components/cluster/use-explanations.ts';
import type { StackRow } from '../../live/rows.ts';
import { Button } from '../../ui/controls/button.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { DeploymentTimeline } from '../deployments/timeline.tsx';
import { useBlocked } from '../session/blocked.ts';
import { DeployRevision } from './deploy-revision.tsx';

interface StackDeploymentsProps {
  readonly name: string;
  readonly stack: StackRow | undefined;
}

/** Tab with the deployments of a stack. It offers a rollback of a failed one, and to each earlier one that was live. */
export function StackDeployments({ name, stack }: StackDeploymentsProps) {
  const t = useTranslations('revisions');
  const explain = useExplainFinding();
  const blocked = useBlocked('stack.write');
  const [target, setTarget] = useState<number>();
  const { revision: current, rollbackRevision, rollbackError } = stack ?? {};
  const targetOf = ({ kind, state, revision = Infinity, liveAtMs }: DeploymentView): number | undefined => {
    if (kind !== 'stack' || current === undefined) {
      return state === 'failed' && rollbackRevision === current ? current : undefined;
    }
    if (revision === current) {
      return state === 'failed' || state === 'rolledBack' ? (rollbackRevision ?? undefined) : undefined;
    }
    return liveAtMs !== undefined && revision < current ? revision : undefined;
  };
  return (
    <>
      {rollbackError === undefined ? null : (
        <div className="px-4 py-3 sm:px-6">
          <Banner tone="bad">
            {explain({ code: 'stack.rollbackFailed', params: { message: rollbackError } }).headline}
          </Banner>
        </div>
      )}
      <DeploymentTimeline
        of={{ stack: name }}
        actionOf={(deployment) => {
          const revision = targetOf(deployment);
          return revision === undefined ? null : (
            <Button
              icon={<History size={14} strokeWidth={1.75} />}
              blocked={blocked}
              onClick={() => setTarget(revision)}
            >
              {t('rollbackTo', { revision })}
            </Button>
          );
        }}
      />
      {target === undefined || current === undefined ? null : (
        <DeployRevision
          name={name}
          revision={target}
          current={current}
          isRollback
          onClose={() => setTarget(undefined)}
        />
      )}
    </>
  );
}
