'use client';

import { useMemo } from 'react';

import { useProjectSelection } from '../../api/project.ts';
import { useQuery } from '../../api/use-request.ts';
import { draftKeyPrefix, parseDraftKey } from '../../edit/drafts/draft-keys.ts';
import { draftKeys } from '../../edit/drafts/draft-store.ts';
import { useRows } from '../../live/live.tsx';
import { routes } from '../../navigation/routes.ts';
import { useMe } from '../session/session.tsx';

interface OpenDraft {
  readonly key: string;
  readonly kind: 'service' | 'stack' | 'git';
  /** Undefined for a new service or stack. */
  readonly name: string | undefined;
  readonly href: string;
}

/** Returns the current user's unapplied drafts in this browser, with links to their editors. */
export function useDrafts(): readonly OpenDraft[] {
  const me = useMe()?.name ?? '';
  const cluster = useRows('cluster')[0]?.id;
  const services = useRows('services');
  const { selected } = useProjectSelection();
  const owner = cluster === undefined ? undefined : draftKeyPrefix(cluster, me, selected);
  const { data: keys } = useQuery(owner, () => draftKeys(owner ?? ''));
  return useMemo(
    () =>
      (keys ?? []).flatMap((key): OpenDraft[] => {
        const target = owner === undefined ? undefined : parseDraftKey(owner, key);
        switch (target?.kind) {
          case 'deploy':
            return [{ key, kind: 'service', name: undefined, href: routes.deploy() }];
          case 'git':
            return [{ key, kind: 'git', name: undefined, href: routes.newStack({ way: 'git' }) }];
          case 'template': {
            const href = routes.newStack({ way: 'template', template: target.name });
            return [{ key, kind: 'stack', name: target.name, href }];
          }
          case 'stack':
            return target.name === ''
              ? [{ key, kind: 'stack', name: undefined, href: routes.newStack() }]
              : [{ key, kind: 'stack', name: target.name, href: routes.newStack({ from: target.name }) }];
          case 'staged-stack':
            return [{ key, kind: 'stack', name: target.name, href: routes.stack({ name: target.name }) }];
          case 'service':
          case 'staged-service':
          case 'text': {
            const name = services.find(({ id }) => id === target.id)?.spec.name;
            if (name === undefined) {
              return [];
            }
            const tab = target.kind === 'text' ? 'yaml' : 'variables';
            const href =
              target.kind === 'service' ? routes.deploy({ service: name }) : routes.service({ name, tab });
            return [{ key, kind: 'service', name, href }];
          }
          case undefined:
            return [];
        }
      }),
    [keys, owner, services],
  );
}
