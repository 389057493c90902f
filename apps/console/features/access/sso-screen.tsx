'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { SsoView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { usePolling } from '../../api/use-polling.ts';
import { useMutation } from '../../api/use-request.ts';
import { SectionPage } from '../../navigation/section-page.tsx';
import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { useConfirmation } from '../../ui/dialogs/use-confirmation.tsx';
import { useDuration } from '../../ui/format/quantity.tsx';
import { Fact, Facts, Panel } from '../../ui/layout/panel.tsx';
import { Empty, QueryFrame } from '../../ui/layout/states.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { Allowed } from '../session/allowed.tsx';
import { useBlocked, useForbidden } from '../session/blocked.ts';

const SsoDialog = lazyDialog(async () => (await import('./sso-dialog.tsx')).SsoDialog);

/** The leader checks new settings shortly after they are saved. */
const PENDING_RELOAD_MS = 1000;
const RELOAD_MS = 15_000;

export function SsoScreen() {
  const t = useTranslations('sso');
  const forbidden = useForbidden('user.read');
  const blocked = useBlocked('user.write');
  const query = usePolling(
    forbidden === undefined ? 'sso' : undefined,
    (signal) => call('getSso', { signal }),
    (data) => (data?.item && data.item.checkedAtMs === undefined ? PENDING_RELOAD_MS : RELOAD_MS),
  );
  const { reload } = query;
  const [isEditing, setEditing] = useState(false);
  const test = useMutation(async () => (await call('testSso')).scopes.join(' '));
  const [testedScopes, setTestedScopes] = useState<string>();
  const runTest = () => {
    setTestedScopes(undefined);
    void test.run().then((scopes) => {
      setTestedScopes(scopes);
      reload();
    });
  };
  const sso = query.data?.item ?? undefined;
  const removal = useConfirmation(({ issuer }: SsoView) => ({
    title: t('removeTitle'),
    text: t('removeText', { issuer }),
    confirm: t('remove'),
    command: 'swarm sso rm',
    act: async () => {
      await call('removeSso');
      reload();
    },
  }));
  const editButton = (
    <Button tone="primary" blocked={blocked} onClick={() => setEditing(true)}>
      {sso === undefined ? t('setUp') : t('edit')}
    </Button>
  );
  const empty = (
    <Empty
      title={t('empty')}
      action={editButton}
      command="swarm sso set --issuer URL --client-id ID --client-secret"
    >
      {t('emptyText')}
    </Empty>
  );
  return (
    <SectionPage page="sso">
      <Allowed title={t('forbidden')} forbidden={forbidden}>
        <QueryFrame query={query} errorTitle={t('failed')} rows={4} isEmpty={sso === undefined} empty={empty}>
          {sso === undefined ? null : (
            <div className="p-4 sm:px-6">
              <Panel title={sso.displayName} actions={editButton}>
                <div className="space-y-4">
                  <Settings sso={sso} hasFailedTest={test.error !== undefined} />
                  <InlineProblem error={test.error} />
                  <p role="status">
                    {testedScopes === undefined ? null : t('testPassed', { scopes: testedScopes })}
                  </p>
                  <div className="flex flex-wrap gap-2">
                    <Button blocked={blocked} busy={test.isBusy} onClick={runTest}>
                      {t('test')}
                    </Button>
                    <Button blocked={blocked} onClick={() => removal.open(sso)}>
                      {t('remove')}
                    </Button>
                  </div>
                </div>
              </Panel>
            </div>
          )}
        </QueryFrame>
      </Allowed>
      {removal.dialog}
      {isEditing ? (
        <SsoDialog
          sso={sso}
          onClose={() => setEditing(false)}
          onSaved={() => {
            reload();
            runTest();
          }}
        />
      ) : null}
    </SectionPage>
  );
}

function Settings({ sso, hasFailedTest }: { readonly sso: SsoView; readonly hasFailedTest: boolean }) {
  const t = useTranslations('sso');
  const shell = useTranslations('shell');
  const duration = useDuration();
  const list = (values: readonly string[], empty: string) =>
    values.length === 0 ? empty : <span className="break-all whitespace-pre-line">{values.join('\n')}</span>;
  const mappings = sso.roleMappings.map(({ group, role }) => `${group} → ${shell(`roles.${role}`)}`);
  return (
    <Facts>
      <Fact name={t('status')}>
        {hasFailedTest
          ? t('testFailed')
          : (sso.error ?? (sso.checkedAtMs === undefined ? t('pending') : t('healthy')))}
      </Fact>
      <Fact name={t('issuer')}>{list([sso.issuer], '')}</Fact>
      <Fact name={t('clientId')}>{list([sso.clientId], '')}</Fact>
      <Fact name={t('redirectUris')}>{list(sso.redirectUris, '')}</Fact>
      <Fact name={t('allowedGroups')}>{list(sso.allowedGroups, t('noAllowedGroups'))}</Fact>
      <Fact name={t('allowedDomains')}>{list(sso.allowedDomains, t('all'))}</Fact>
      <Fact name={t('roleMappings')}>{list(mappings, t('noMappings'))}</Fact>
      <Fact name={t('checkInterval')}>{duration(sso.checkIntervalMs)}</Fact>
      <Fact name={t('gracePeriod')}>{duration(sso.gracePeriodMs)}</Fact>
    </Facts>
  );
}
