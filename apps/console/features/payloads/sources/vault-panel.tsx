'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { VaultView } from '@skep/contract';
import type { VaultSettings } from '@skep/model/vault';

import { call, useSyncedCall } from '../../../api/call.ts';
import { usePolling } from '../../../api/use-polling.ts';
import { useMutation } from '../../../api/use-request.ts';
import { useRows } from '../../../live/live.tsx';
import { lazyDialog } from '../../../ui/browser/lazy.tsx';
import { useLastKnown } from '../../../ui/browser/use-last-known.ts';
import { Button } from '../../../ui/controls/button.tsx';
import { useConfirmation } from '../../../ui/dialogs/use-confirmation.tsx';
import { RelTime, useDuration } from '../../../ui/format/quantity.tsx';
import { Fact, Facts, Panel } from '../../../ui/layout/panel.tsx';
import { Pending } from '../../../ui/layout/states.tsx';
import { InlineProblem } from '../../../ui/status/problem.tsx';
import { StateBadge } from '../../../ui/status/state-badge.tsx';
import { useBlocked } from '../../session/blocked.ts';

const VaultDialog = lazyDialog(async () => (await import('./vault-dialog.tsx')).VaultDialog);

const POLL_MS = 5_000;
const DEFAULT_INTERVAL_MS = 60_000;

const STATES = {
  failed: { family: 'bad', glyph: 'failed', label: 'vault.failed' },
  unchecked: { family: 'wait', glyph: 'pending', label: 'vault.unchecked' },
  current: { family: 'ok', glyph: 'complete', label: 'vault.current' },
} as const;

/** Panel with the project's Vault server, and the status of each secret from it. */
export function VaultPanel() {
  const t = useTranslations('secretSources');
  const key = String(useRows('secrets').length);
  const query = usePolling(key, (signal) => call('getVault', { signal }), POLL_MS);
  const view = useLastKnown(query.data, 'vault');
  return (
    <Panel title={t('vault')} isSpaced>
      <p className="text-muted">{t('vaultText')}</p>
      {view === undefined ? (
        <Pending query={query} errorTitle={t('vaultFailed')} rows={2} />
      ) : (
        <>
          {view.settings === null ? null : <Settings settings={view.settings} />}
          <Actions settings={view.settings} onChanged={query.reload} />
          <InlineProblem error={query.error} />
          {view.settings !== null && view.secrets.length === 0 ? (
            <p className="text-muted">{t('noSecrets')}</p>
          ) : null}
          {view.secrets.length === 0 || query.error !== undefined ? null : (
            <ul aria-label={t('vaultSecrets')}>
              {view.secrets.map((secret) => (
                <SecretLine key={secret.name} secret={secret} />
              ))}
            </ul>
          )}
        </>
      )}
    </Panel>
  );
}

function Settings({ settings }: { readonly settings: VaultSettings }) {
  const t = useTranslations('secretSources');
  const duration = useDuration();
  const { address, namespace, appRole, intervalMs = DEFAULT_INTERVAL_MS } = settings;
  return (
    <Facts>
      <Fact name={t('fields.address')}>
        <code className="break-all">{address}</code>
      </Fact>
      {namespace === undefined ? null : <Fact name={t('fields.namespace')}>{namespace}</Fact>}
      <Fact name={t('method')}>{t(appRole === undefined ? 'methods.token' : 'methods.appRole')}</Fact>
      <Fact name={t('fields.interval')}>{duration(intervalMs)}</Fact>
    </Facts>
  );
}

function Actions({ settings, onChanged }: Pick<VaultView, 'settings'> & { readonly onChanged: () => void }) {
  const t = useTranslations('secretSources');
  const syncedCall = useSyncedCall();
  const blocked = useBlocked('cluster.write');
  const checkBlocked = useBlocked('secret.write');
  const [isEditing, setEditing] = useState(false);
  const check = useMutation(() => syncedCall('syncVault', {}).finally(onChanged));
  const removal = useConfirmation(() => ({
    title: t('disconnectTitle'),
    text: t('disconnectText'),
    confirm: t('confirmDisconnect'),
    command: 'swarm vault rm',
    act: async () => {
      await syncedCall('removeVault', {});
      onChanged();
    },
  }));
  return (
    <>
      <div className="flex flex-wrap gap-2">
        <Button blocked={blocked} onClick={() => setEditing(true)}>
          {t(settings === null ? 'connect' : 'configure')}
        </Button>
        {settings === null ? null : (
          <>
            <Button blocked={checkBlocked} busy={check.isBusy} onClick={() => void check.run()}>
              {t('checkNow')}
            </Button>
            <Button tone="danger" blocked={blocked} onClick={() => removal.open()}>
              {t('disconnect')}
            </Button>
          </>
        )}
      </div>
      <InlineProblem error={check.error} />
      {isEditing ? (
        <VaultDialog stored={settings} onSaved={onChanged} onClose={() => setEditing(false)} />
      ) : null}
      {removal.dialog}
    </>
  );
}

function SecretLine({ secret }: { readonly secret: VaultView['secrets'][number] }) {
  const t = useTranslations('secretSources');
  const { name, reference, changedAtMs, checkedAtMs, error, pendingServices } = secret;
  const checked = checkedAtMs === undefined ? STATES.unchecked : STATES.current;
  return (
    <li className="space-y-0.5 border-t border-line/60 py-2 wrap-anywhere last:pb-0">
      <p className="flex items-baseline justify-between gap-3">
        <span className="font-medium">{name}</span>
        <StateBadge state={error === undefined ? checked : STATES.failed} />
      </p>
      <p className="flex flex-wrap items-baseline justify-between gap-x-3 text-xs text-muted">
        <code>{reference}</code>
        <span>
          {t.rich('changed', { time: () => <RelTime atMs={changedAtMs} /> })}
          {checkedAtMs === undefined
            ? null
            : t.rich('checked', { time: () => <RelTime atMs={checkedAtMs} /> })}
        </span>
      </p>
      {error === undefined ? null : <p className="text-xs">{error}</p>}
      {pendingServices.length === 0 ? null : (
        <p className="text-xs">{t('pending', { services: pendingServices.join(', ') })}</p>
      )}
    </li>
  );
}
