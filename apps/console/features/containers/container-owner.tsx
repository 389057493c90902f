'use client';

import { useTranslations } from 'use-intl';

import type { ContainerView } from '@skep/contract';

import { routes, taskHref } from '../../navigation/routes.ts';
import { EntityLink } from '../../ui/layout/page.tsx';

/** Links to the task or Compose project that owns a container. */
export function ContainerOwner({ container }: { readonly container: ContainerView }) {
  const t = useTranslations('containers');
  const { task, compose } = container;
  if (task !== undefined) {
    return (
      <EntityLink href={taskHref(task)} className="font-normal!">
        {task.serviceName}
      </EntityLink>
    );
  }
  if (compose !== undefined) {
    return (
      <EntityLink href={routes.containers({ q: `project:"${compose.project}"` })} className="font-normal!">
        {t('composeOf', { project: compose.project })}
      </EntityLink>
    );
  }
  return <span className="text-muted">{t('standalone')}</span>;
}
