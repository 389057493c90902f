'use client';

import { History } from 'lucide-react';
import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { DeploymentView, ServiceRevisionView } from '@skep/contract';
import { rollbackTarget } from '@skep/model/service-revisions';

import type { ServiceRow } from '../../live/rows.ts';
import { Button } from '../../ui/controls/button.tsx';
import { DeploymentTimeline } from '../deployments/timeline.tsx';
import { useServiceDialog } from '../services/service-actions.tsx';
import { useBlocked } from '../session/blocked.ts';
import { REVISIONS_MAX, RollbackDialog } from './service-versions.tsx';
import { useRevisions } from './use-revisions.ts';

/**
 * Tab with the deployments of a service. The newest one can be rolled back without the history database. With it, the
 * service can also return to each earlier one that was live.
 */
export function ServiceDeployments({ service }: { readonly service: ServiceRow }) {
  const t = useTranslations('deployments');
  const s = useTranslations('services');
  const blocked = useBlocked('service.operate');
  const openDialog = useServiceDialog();
  const revisions = useRevisions(service, REVISIONS_MAX).data?.items ?? [];
  const [target, setTarget] = useState<ServiceRevisionView>();
  const button = (label: string, onClick: () => void) => (
    <Button icon={<History size={14} strokeWidth={1.75} />} blocked={blocked} onClick={onClick}>
      {label}
    </Button>
  );
  const actionOf = ({ changes, liveAtMs, trigger }: DeploymentView, isNewest: boolean) => {
    const change = changes.find(({ serviceId }) => serviceId === service.id);
    if (isNewest) {
      const isUndone = trigger === 'rollback' || change?.state === 'rolledBack';
      return isUndone || rollbackTarget(service) === undefined
        ? null
        : button(s('rollback'), () => openDialog('rollback', service));
    }
    const revision = revisions.slice(1).find((each) => each.revision === change?.revision);
    return liveAtMs === undefined || revision === undefined
      ? null
      : button(t('rollbackHere'), () => setTarget(revision));
  };
  return (
    <>
      <DeploymentTimeline of={{ service: service.id }} actionOf={actionOf} />
      {target === undefined ? null : (
        <RollbackDialog service={service} revision={target} onClose={() => setTarget(undefined)} />
      )}
    </>
  );
}
