'use client';

import { useEffect } from 'react';
import { useTranslations } from 'use-intl';

import type { DockerListenerView } from '@skep/contract';
import { formatHostPort } from '@skep/kernel/host-port';

import { call } from '../../api/call.ts';
import { commandInProject } from '../../api/http.ts';
import { useMutation, useQuery } from '../../api/use-request.ts';
import { Button } from '../../ui/controls/button.tsx';
import { CopyField } from '../../ui/controls/copy.tsx';
import { useConfirmation } from '../../ui/dialogs/use-confirmation.tsx';
import { Fact, Facts, Panel } from '../../ui/layout/panel.tsx';
import { QueryFrame } from '../../ui/layout/states.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { useBlocked } from '../session/blocked.ts';
import { useMe } from '../session/session.tsx';

/** The listeners start shortly after the setting is saved. */
const RETRY_MS = 2000;

/** Shows the state of the TLS listener, and the commands that connect a Docker client. */
export function DockerListenerPanel() {
  const t = useTranslations('dockerClients');
  const query = useQuery('dockerListener', (signal) => call('getDockerListener', { signal }));
  const blocked = useBlocked('cluster.write');
  const setEnabled = async (isEnabled: boolean) => {
    await call('patchDockerListener', { body: { isEnabled } });
    query.reload();
  };
  const enabling = useMutation(() => setEnabled(true));
  const disabling = useConfirmation(({ port }: DockerListenerView) => ({
    title: t('disableTitle', { port: String(port) }),
    text: t('disableText'),
    confirm: t('disable'),
    command: 'swarm docker disable',
    act: () => setEnabled(false),
  }));
  const listener = query.data;
  const { reload } = query;
  useEffect(() => {
    const isPending = listener?.endpoints.some(({ error }) => error !== undefined) === true;
    const timer = isPending ? setTimeout(reload, RETRY_MS) : undefined;
    return () => clearTimeout(timer);
  }, [listener, reload]);
  return (
    <QueryFrame query={query} errorTitle={t('listenerFailed')} rows={3} isEmpty={false} empty={null}>
      {listener === undefined ? null : (
        <Panel
          title={t('listener')}
          actions={
            listener.isEnabled ? (
              <Button blocked={blocked} onClick={() => disabling.open(listener)}>
                {t('disable')}
              </Button>
            ) : (
              <Button
                tone="primary"
                blocked={blocked}
                busy={enabling.isBusy}
                onClick={() => void enabling.run()}
              >
                {t('enable')}
              </Button>
            )
          }
        >
          <div className="space-y-4">
            {listener.isEnabled ? (
              <Instructions listener={listener} />
            ) : (
              <p className="text-muted">{t('disabledText', { port: String(listener.port) })}</p>
            )}
            <InlineProblem error={enabling.error} />
            <CopyField
              hasVisibleLabel
              label={t('overSsh')}
              text={`docker -H ssh://root@${window.location.hostname} node ls`}
            />
          </div>
          {disabling.dialog}
        </Panel>
      )}
    </QueryFrame>
  );
}

function Instructions({ listener: { endpoints, port } }: { readonly listener: DockerListenerView }) {
  const t = useTranslations('dockerClients');
  const user = useMe()?.name ?? 'USER';
  return (
    <>
      <Facts>
        {endpoints.map(({ node, host, error }) => (
          <Fact key={host} name={node}>
            <code>tcp://{formatHostPort(host, port)}</code>{' '}
            <span className="ml-2 text-muted">
              {error === undefined ? t('ready') : t('unreachable', { error })}
            </span>
          </Fact>
        ))}
      </Facts>
      <CopyField
        hasVisibleLabel
        label={t('forContext')}
        text={commandInProject(
          `swarm login --user ${user} ${window.location.origin} && swarm docker context skep`,
        )}
      />
      <CopyField
        hasVisibleLabel
        label={t('forTools')}
        text={commandInProject('swarm docker cert create --output ./tls traefik')}
      />
    </>
  );
}
