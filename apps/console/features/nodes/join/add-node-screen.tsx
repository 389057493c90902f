'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { faultTolerance, faultToleranceWith } from '@skep/reasons';

import { call } from '../../../api/call.ts';
import { useQuery } from '../../../api/use-request.ts';
import { useIsLoaded, useRows } from '../../../live/live.tsx';
import { routes } from '../../../navigation/routes.ts';
import { Page } from '../../../ui/layout/page.tsx';
import { Panel } from '../../../ui/layout/panel.tsx';
import { Pending } from '../../../ui/layout/states.tsx';
import { JoinMethods, type Role } from './join-methods.tsx';
import { JoiningNodes } from './joining-nodes.tsx';

/** Page that shows the join command and the nodes that join while it is open. */
export function AddNodeScreen() {
  const t = useTranslations('join');
  const n = useTranslations('nodes');
  const isLoaded = useIsLoaded();
  const query = useQuery('join-tokens', (signal) => call('getJoinTokens', { signal }));
  return (
    <Page title={t('title')} crumbs={[{ label: n('title'), href: routes.nodes() }]} width="reading">
      {query.data === undefined || !isLoaded ? (
        <Pending query={query} errorTitle={t('failed')} />
      ) : (
        <JoinInstructions tokens={query.data} onRotated={query.reload} />
      )}
    </Page>
  );
}

interface JoinInstructionsProps {
  readonly tokens: { readonly worker: string; readonly manager: string };
  readonly onRotated: () => void;
}

function JoinInstructions({ tokens, onRotated }: JoinInstructionsProps) {
  const t = useTranslations('join');
  const n = useTranslations('nodes');
  const nodes = useRows('nodes');
  const after = faultToleranceWith(nodes);
  const [role, setRole] = useState<Role>('worker');
  return (
    <div className="grid items-start gap-4 px-4 sm:px-6 lg:grid-cols-[minmax(0,3fr)_minmax(0,2fr)]">
      <div className="min-w-0 space-y-4">
        <Panel title={t('role')}>
          <fieldset className="space-y-2">
            <legend className="sr-only">{t('role')}</legend>
            {(['worker', 'manager'] as const).map((each) => (
              <label key={each} className="flex items-start gap-2">
                <input
                  type="radio"
                  name="role"
                  checked={role === each}
                  onChange={() => {
                    setRole(each);
                  }}
                  className="mt-1 accent-accent"
                />
                <span>
                  <span className="font-medium">{n(`roles.${each}`)}</span>
                  <span className="block text-muted">
                    {each === 'worker'
                      ? t('workerText')
                      : t('managerText', {
                          managers: after.managers,
                          before: faultTolerance(nodes).tolerance,
                          after: after.tolerance,
                        })}
                  </span>
                </span>
              </label>
            ))}
          </fieldset>
        </Panel>
        <JoinMethods role={role} token={tokens[role]} onRotated={onRotated} />
      </div>
      <JoiningNodes token={tokens[role]} />
    </div>
  );
}
