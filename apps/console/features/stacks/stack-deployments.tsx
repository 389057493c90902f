'use client';

import { History } from 'lucide-react';
import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { Button } from '../../ui/controls/button.tsx';
import { DeploymentTimeline } from '../deployments/timeline.tsx';
import { useBlocked } from '../session/blocked.ts';
import { DeployRevision } from './deploy-revision.tsx';

interface StackDeploymentsProps {
  readonly name: string;
  /** The stack's revision. */
  readonly current: number | undefined;
}

/** Tab with the deployments of a stack. It offers a rollback to each earlier revision that was live. */
export function StackDeployments({ name, current }: StackDeploymentsProps) {
  const t = useTranslations('revisions');
  const blocked = useBlocked('stack.write');
  const [target, setTarget] = useState<number>();
  return (
    <>
      <DeploymentTimeline
        of={{ stack: name }}
        actionOf={({ kind, revision, liveAtMs }) =>
          kind === 'stack' &&
          liveAtMs !== undefined &&
          revision !== undefined &&
          revision < (current ?? 0) ? (
            <Button
              icon={<History size={14} strokeWidth={1.75} />}
              blocked={blocked}
              onClick={() => setTarget(revision)}
            >
              {t('rollbackTo', { revision })}
            </Button>
          ) : null
        }
      />
      {target === undefined || current === undefined ? null : (
        <DeployRevision
          name={name}
          revision={target}
          current={current}
          onClose={() => setTarget(undefined)}
        />
      )}
    </>
  );
}
