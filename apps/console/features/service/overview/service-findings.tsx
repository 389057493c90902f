'use client';

import { useTranslations } from 'use-intl';

import type { FindingView } from '@skep/contract';

import { FindingBanners } from '../../../components/cluster/findings.tsx';
import { useTasksOf } from '../../../live/live.tsx';
import type { ServiceRow } from '../../../live/rows.ts';
import { useHealthOf } from '../../../live/use-health.ts';
import { routes, taskHref } from '../../../navigation/routes.ts';
import { LinkButton } from '../../../ui/controls/button.tsx';
import { Remedies } from '../../task/remedies.tsx';
import { TaskEvidence } from '../../task/why-card.tsx';

/** Shows a service's findings, with the last log lines of the failed task and links to the remedies. */
export function ServiceFindings({ service: { id, spec } }: { readonly service: ServiceRow }) {
  const t = useTranslations('service');
  const { findings } = useHealthOf('service', id);
  const tasks = useTasksOf('service', id);
  const taskOf = ({ taskId }: FindingView) => tasks.find((task) => task.id === taskId);
  const actions = (finding: FindingView) => {
    const task = taskOf(finding);
    if (task === undefined) {
      const href = routes.service({ name: spec.name, tab: 'deployments' });
      return finding.check === 'services' ? (
        <LinkButton href={href}>{t('showDeployment')}</LinkButton>
      ) : undefined;
    }
    return (
      <>
        <Remedies task={task} />
        <LinkButton href={taskHref(task)}>{t('explain')}</LinkButton>
      </>
    );
  };
  const details = (finding: FindingView) => {
    const task = taskOf(finding);
    return task && <TaskEvidence task={task} command={finding.command} />;
  };
  return <FindingBanners findings={findings} actions={actions} details={details} />;
}
