'use client';

import { useTranslations } from 'use-intl';

import type { Messages } from '../../i18n/messages.ts';
import type { TaskRow } from '../../live/rows.ts';
import { routes, taskHref } from '../../navigation/routes.ts';
import { LinkButton } from '../../ui/controls/button.tsx';
import { CredentialsLink } from '../registries/credentials-link.tsx';

type Remedy = keyof Messages['task']['remedies'];

/** Where to fix each failure reason, most direct first. */
const REMEDIES: Readonly<Record<string, readonly Remedy[]>> = {
  'sched.constraint': ['placement', 'nodes'],
  'sched.resources': ['resources', 'nodes'],
  'sched.port': ['ports'],
  'sched.platform': ['image', 'nodes'],
  'sched.ipv6': ['nodes'],
  'sched.drained': ['nodes'],
  'sched.atMostOnce': ['nodes'],
  'task.held': ['nodes'],
  'sched.plugin': ['storage'],
  'image.notfound': ['image'],
  'image.auth': ['image'],
  'image.login': ['image'],
  'start.command': ['command', 'image'],
  'start.permission': ['command', 'image'],
  'start.mount': ['storage'],
  'start.port': ['ports'],
  'start.reserved': ['ports'],
  'start.plugin': ['storage'],
  'start.volume': ['storage'],
  'run.oom': ['resources', 'logs'],
  'run.health': ['health', 'logs'],
};
/** For other exits, the logs show the cause and an earlier revision may work. */
const DEFAULT_REMEDIES: readonly Remedy[] = ['logs', 'versions'];

function hrefOf(remedy: Remedy, task: TaskRow): string {
  const name = task.serviceName;
  switch (remedy) {
    case 'nodes':
      return routes.nodes();
    case 'logs':
      return taskHref(task, 'logs');
    case 'versions':
      return routes.service({ name, tab: 'revisions' });
    case 'image':
    case 'ports':
      return routes.deploy({ service: name });
    default:
      return routes.deploy({ service: name, part: remedy });
  }
}

/** Whether a task waits for a volume, or was stopped because of one. */
export const isVolumeReason = (code = ''): boolean => /^(?:sched\.volume|volume\.)/.test(code);

/** Links to the volumes. A change of placement is never offered, because it can separate a task from its data. */
function VolumeRemedies({
  code,
  params,
}: {
  readonly code: string;
  readonly params: Readonly<Record<string, string>>;
}) {
  const t = useTranslations('storage');
  const isLost = code === 'sched.volumeNodeDown' || code === 'sched.volumeNodeRemoved';
  return (
    <>
      {[params['volume'], params['other']].map((name) =>
        name === undefined ? null : (
          <LinkButton key={name} href={routes.volume({ name })}>
            {t('openVolume', { name })}
          </LinkButton>
        ),
      )}
      {isLost ? (
        <LinkButton href={routes.recovery({ node: params['node'] })}>{t('recover')}</LinkButton>
      ) : null}
    </>
  );
}

/** Shows up to three links to the pages where a task's failure can be fixed. */
export function Remedies({ task }: { readonly task: TaskRow }) {
  const t = useTranslations('task');
  const { code = '', params = {} } = task.status.reason ?? {};
  if (isVolumeReason(code)) {
    return <VolumeRemedies code={code} params={params} />;
  }
  const remedies = REMEDIES[code] ?? DEFAULT_REMEDIES;
  return (
    <>
      <CredentialsLink task={task} />
      {remedies.map((remedy) => (
        <LinkButton key={remedy} href={hrefOf(remedy, task)}>
          {t(`remedies.${remedy}`)}
        </LinkButton>
      ))}
    </>
  );
}
