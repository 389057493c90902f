'use client';

import { useTranslations } from 'use-intl';

import type { TaskRow } from '../../live/rows.ts';
import { routes } from '../../navigation/routes.ts';
import { LinkButton } from '../../ui/controls/button.tsx';
import { useCan } from '../session/session.tsx';

const AUTH_FAILURE_CODES: ReadonlySet<string | undefined> = new Set(['image.login', 'image.auth']);

/** Links to the registry credentials if a task's pull failed authentication and the user may set them. */
export function CredentialsLink({ task }: { readonly task: TaskRow }) {
  const t = useTranslations('registries');
  const canLogIn = useCan('cluster.write');
  const { reason } = task.status;
  const registry = AUTH_FAILURE_CODES.has(reason?.code) ? reason?.params?.['registry'] : undefined;
  return registry === undefined || !canLogIn ? null : (
    <LinkButton tone="primary" href={routes.registries({ login: registry })}>
      {t('addFor', { registry })}
    </LinkButton>
  );
}
