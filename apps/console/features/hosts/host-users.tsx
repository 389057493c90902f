'use client';

import clsx from 'clsx';
import { useTranslations } from 'use-intl';

import type { HostUserView } from '@skep/contract';

import { routes } from '../../navigation/routes.ts';
import { EntityLink } from '../../ui/layout/page.tsx';
import { groupUsers } from './group-users.ts';

const SHOWN_MAX = 2;

interface HostUsersProps {
  /** Containers with their node ids. */
  readonly users: readonly (HostUserView & { readonly nodeId: string })[];
  readonly isExpanded?: boolean;
  /** Text shown if there are no users. It is a prop because its French gender depends on the resource. */
  readonly unused?: string;
}

/** Lists the services and standalone containers that use an image or a volume. */
export function HostUsers({ users, isExpanded = false, unused }: HostUsersProps) {
  const t = useTranslations('hosts');
  const groups = groupUsers(users);
  const shown = isExpanded ? groups : groups.slice(0, SHOWN_MAX);
  if (groups.length === 0) {
    return <span className="text-muted">{unused ?? t('unused')}</span>;
  }
  return (
    <span
      className={
        isExpanded ? 'flex flex-wrap gap-x-3 gap-y-1' : 'flex gap-2 overflow-hidden whitespace-nowrap'
      }
    >
      {shown.map(({ key, name, service, taskId, containerId, nodeId, isRunning, count }) => (
        <span key={key} className={clsx(!isExpanded && 'truncate', !isRunning && 'text-muted')}>
          <EntityLink
            className="font-normal!"
            href={
              service !== undefined && count > 1
                ? routes.service({ name: service, tab: 'tasks' })
                : taskId === undefined
                  ? routes.container({ id: containerId, node: nodeId })
                  : routes.task({ id: taskId })
            }
          >
            {name}
          </EntityLink>
          {count > 1 ? <span className="text-muted figures"> ×{count}</span> : null}
        </span>
      ))}
      {groups.length > shown.length ? (
        <span className="text-muted">+{groups.length - shown.length}</span>
      ) : null}
    </span>
  );
}
