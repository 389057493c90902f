'use client';

import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { useQuery } from '../../api/use-request.ts';
import { EnvironmentFacts, MountFacts } from '../../components/cluster/spec-facts.tsx';
import type { TaskRow } from '../../live/rows.ts';
import { routes } from '../../navigation/routes.ts';
import { LinkButton } from '../../ui/controls/button.tsx';
import { FactsPanel } from '../../ui/layout/panel.tsx';

/** Shows the environment and mounts that a task was created with, which can differ from its service's current spec. */
export function TaskSpec({ task }: { readonly task: TaskRow }) {
  const t = useTranslations('task');
  const s = useTranslations('service.sections');
  // Fetched once, because a task's spec is immutable.
  const { data } = useQuery(task.id, (signal) => call('getTask', { params: { task: task.id }, signal }));
  // While loading, the query still holds the previously shown task.
  const { env = [], mounts = [] } = (data?.id === task.id ? data.spec.container : undefined) ?? {};
  const toConfig = (
    <LinkButton tone="ghost" href={routes.service({ name: task.serviceName, tab: 'config' })}>
      {t('serviceConfig')}
    </LinkButton>
  );
  return (
    <>
      {env.length === 0 ? null : (
        <FactsPanel title={s('environment')} actions={toConfig}>
          <EnvironmentFacts env={env} />
        </FactsPanel>
      )}
      {mounts.length === 0 ? null : (
        <FactsPanel title={s('storage')} actions={env.length === 0 ? toConfig : null}>
          <MountFacts mounts={mounts} node={task.nodeId} />
        </FactsPanel>
      )}
    </>
  );
}
