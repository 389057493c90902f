'use client';

import type { ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import { useRows } from '../../../live/live.tsx';
import { stackOf } from '../../../live/rows.ts';
import { Panel } from '../../../ui/layout/panel.tsx';
import type { StackSummary } from '../stacks-screen.tsx';
import { ResourceLink } from './resource-link.tsx';
import { resourcesOf, shortName, type ResourceKind } from './resources.ts';

const KINDS: readonly ResourceKind[] = ['volume', 'secret', 'config'];

/** Panel that lists the volumes, secrets and configs that a stack mounts, with their users, and its networks. */
export function ResourcesPanel({ summary: { name: stack, services } }: { readonly summary: StackSummary }) {
  const t = useTranslations('stacks.overview');
  const networks = useRows('networks').filter(({ spec }) => stackOf(spec.labels) === stack);
  const mounts = services.flatMap(({ service }) =>
    resourcesOf(service).map((resource) => ({ ...resource, user: shortName(stack, service.spec.name) })),
  );
  const groups = KINDS.flatMap((kind) =>
    [
      ...Map.groupBy(
        mounts.filter((mount) => mount.kind === kind),
        ({ name }) => name,
      ),
    ].map(([name, uses]) => ({
      kind,
      name,
      users: uses.map(({ user }) => user).sort(),
    })),
  );
  return groups.length + networks.length === 0 ? null : (
    <Panel title={t('resources')} isFlush>
      <ul className="divide-y divide-line/60">
        {groups.map(({ kind, name, users }) => (
          <Line key={`${kind} ${name}`} link={<ResourceLink stack={stack} kind={kind} name={name} />}>
            {t('usedBy', { names: users.join(', ') })}
          </Line>
        ))}
        {networks.map(({ id, spec, ipam = [] }) => (
          <Line key={id} link={<ResourceLink stack={stack} kind="network" name={spec.name} />}>
            <code>{ipam.map(({ subnet }) => subnet).join(', ')}</code>
          </Line>
        ))}
      </ul>
    </Panel>
  );
}

function Line({ link, children }: Readonly<Record<'link' | 'children', ReactNode>>) {
  return (
    <li className="flex flex-wrap items-center justify-between gap-x-4 px-4 py-1">
      {link}
      <span className="min-w-0 text-xs break-words text-muted">{children}</span>
    </li>
  );
}
