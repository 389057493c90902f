'use client';

import { useTranslations } from 'use-intl';

import { call, useSyncedCall } from '../../../api/call.ts';
import { useProjectSelection } from '../../../api/project.ts';
import { usePolling } from '../../../api/use-polling.ts';
import { Button } from '../../../ui/controls/button.tsx';
import { CopyField } from '../../../ui/controls/copy.tsx';
import { useConfirmation } from '../../../ui/dialogs/use-confirmation.tsx';
import { RelTime } from '../../../ui/format/quantity.tsx';
import { Panel } from '../../../ui/layout/panel.tsx';
import { Pending } from '../../../ui/layout/states.tsx';
import { InlineProblem } from '../../../ui/status/problem.tsx';
import { Allowed } from '../../session/allowed.tsx';
import { useBlocked, useForbidden } from '../../session/blocked.ts';
import { VaultPanel } from './vault-panel.tsx';

const POLL_MS = 15_000;

/** Tab with the SOPS keys and the Vault server of the selected project. */
export function SecretSources() {
  const t = useTranslations('secretSources');
  const forbidden = useForbidden('secret.read');
  const { isReadOnly } = useProjectSelection();
  return (
    <Allowed title={t('unavailable')} forbidden={isReadOnly ? t('selectProject') : forbidden}>
      <div className="grid items-start gap-4 px-4 py-4 sm:px-6 lg:grid-cols-2">
        <SopsPanel />
        <VaultPanel />
      </div>
    </Allowed>
  );
}

function SopsPanel() {
  const t = useTranslations('secretSources');
  const syncedCall = useSyncedCall();
  const blocked = useBlocked('project.write');
  const query = usePolling('sops-keys', (signal) => call('listSopsKeys', { signal }), POLL_MS);
  const confirmation = useConfirmation((verb: 'rotate' | 'retire') => ({
    title: t(`${verb}.title`),
    text: t(`${verb}.text`),
    confirm: t(`${verb}.confirm`),
    tone: verb === 'rotate' ? 'primary' : 'danger',
    command: `swarm sops ${verb}`,
    act: async () => {
      await syncedCall(verb === 'rotate' ? 'rotateSopsKey' : 'retireSopsKeys', {});
      query.reload();
    },
  }));
  const [newest, ...earlier] = query.data?.items ?? [];
  return (
    <Panel title={t('sops')} isSpaced>
      <p className="text-muted">{t('sopsText')}</p>
      {newest === undefined ? (
        <Pending query={query} errorTitle={t('sopsFailed')} rows={2} />
      ) : (
        <>
          <InlineProblem error={query.error} />
          <CopyField hasVisibleLabel label={t('publicKey')} text={newest.recipient} />
          {earlier.length === 0 ? null : (
            <div className="text-xs text-muted">
              <h3>{t('earlierKeys')}</h3>
              <ul className="mt-1 space-y-1">
                {earlier.map(({ recipient, createdAtMs }) => (
                  <li key={recipient} className="flex flex-wrap justify-between gap-x-3">
                    <code className="break-all">{recipient}</code>
                    <RelTime atMs={createdAtMs} />
                  </li>
                ))}
              </ul>
            </div>
          )}
          <div className="flex flex-wrap gap-2">
            <Button blocked={blocked} onClick={() => confirmation.open('rotate')}>
              {t('rotateKey')}
            </Button>
            <Button
              blocked={blocked ?? (earlier.length === 0 ? t('noEarlierKeys') : undefined)}
              onClick={() => confirmation.open('retire')}
            >
              {t('retireKeys')}
            </Button>
          </div>
        </>
      )}
      {confirmation.dialog}
    </Panel>
  );
}
