'use client';

import { useState, type ReactNode } from 'react';
import { useFormatter, useTranslations } from 'use-intl';

import type { ClusterRow } from '@skep/contract';
import { DEFAULT_LOG_RETENTION } from '@skep/model/defaults';

import { useRows } from '../../live/live.tsx';
import { routes } from '../../navigation/routes.ts';
import { SectionPage } from '../../navigation/section-page.tsx';
import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { Button, LinkButton } from '../../ui/controls/button.tsx';
import { CopyField } from '../../ui/controls/copy.tsx';
import { useBytesText, useDuration } from '../../ui/format/quantity.tsx';
import { Fact, Facts, Panel } from '../../ui/layout/panel.tsx';
import { Loading } from '../../ui/layout/states.tsx';
import { StateBadge } from '../../ui/status/state-badge.tsx';
import { useBlocked } from '../session/blocked.ts';
import { EncryptionPanel } from './encryption-panel.tsx';
import { GroupPanel } from './group-panel.tsx';
import { optionLines, type LogFields } from './log-form.ts';
import { SecondFactorPolicy } from './second-factor-policy.tsx';
import { SettingsPanel } from './settings-panel.tsx';
import { Toggles, VolumeFailover } from './toggle-panels.tsx';

const JoinTokens = lazyDialog(async () => (await import('./join-tokens.tsx')).JoinTokens);
const CaRotationProgress = lazyDialog(async () => (await import('./ca-rotation.tsx')).CaRotationProgress);
const RotateCaDialog = lazyDialog(async () => (await import('./rotate-ca-dialog.tsx')).RotateCaDialog);
const LockDialog = lazyDialog(async () => (await import('./lock-dialog.tsx')).LockDialog);

const NS_PER_MS = 1e6;

export function ClusterScreen() {
  const cluster = useRows('cluster')[0];
  return (
    <SectionPage page="cluster">
      {cluster === undefined ? (
        <Loading />
      ) : (
        <div className="grid items-start gap-4 px-4 py-4 sm:px-6 xl:grid-cols-2">
          <div className="min-w-0 space-y-4">
            <Settings cluster={cluster} />
            <GroupPanel group="failover" cluster={cluster} />
            <VolumeFailover cluster={cluster} />
            <Toggles settings={['maskSensitiveValues', 'publishIpv6']} cluster={cluster} />
            <GroupPanel group="reservedPorts" cluster={cluster} />
            <EncryptionPanel cluster={cluster} />
            <GroupPanel group="alerts" cluster={cluster} />
          </div>
          <div className="min-w-0 space-y-4">
            <AutolockPanel isOn={cluster.spec.autoLockManagers} />
            <JoinTokensPanel />
            <SecondFactorPolicy cluster={cluster} />
            <LogSettings cluster={cluster} />
            <GroupPanel group="reservation" cluster={cluster} />
            <Toggles
              settings={['portReadiness', 'startFirst', 'pinDigests', 'strictNodeAddresses']}
              cluster={cluster}
            />
            <GroupPanel group="addressPools" cluster={cluster} />
            <RootCertificate cluster={cluster} />
          </div>
        </div>
      )}
    </SectionPage>
  );
}

function Setting({
  name,
  value,
  children,
}: {
  readonly name: string;
  readonly value: ReactNode;
  readonly children: ReactNode;
}) {
  return (
    <div className="border-b border-line/60 py-2.5 first:pt-0 last:border-0 last:pb-0">
      <dt className="flex items-baseline justify-between gap-4 font-medium">{name}</dt>
      <dd className="min-w-0">
        <span className="font-mono text-code break-words">{value}</span>
        <span className="block text-xs text-muted">{children}</span>
      </dd>
    </div>
  );
}

function Settings({ cluster }: { readonly cluster: ClusterRow }) {
  const { spec, historyRetentionMs } = cluster;
  const t = useTranslations('cluster');
  const duration = useDuration();
  return (
    <SettingsPanel group="general">
      <dl>
        <Setting name={t('fields.name')} value={spec.name}>
          {t('texts.name')}
        </Setting>
        <Setting name={t('fields.history')} value={spec.orchestration.taskHistoryRetentionLimit}>
          {t('texts.history')}
        </Setting>
        <Setting
          name={t('fields.eventDays')}
          value={historyRetentionMs === 0 ? 0 : duration(historyRetentionMs)}
        >
          {t('texts.eventDays')}
        </Setting>
        <Setting name={t('fields.certificateDays')} value={duration(spec.ca.nodeCertExpiryNs / NS_PER_MS)}>
          {t('texts.certificateDays')}
        </Setting>
        <Setting
          name={t('fields.heartbeatSeconds')}
          value={duration(spec.dispatcher.heartbeatPeriodNs / NS_PER_MS)}
        >
          {t('texts.heartbeatSeconds')}
        </Setting>
      </dl>
    </SettingsPanel>
  );
}

function LogSettings({ cluster }: { readonly cluster: LogFields }) {
  const t = useTranslations('cluster.logs');
  const duration = useDuration();
  const bytes = useBytesText();
  const { logDriver, logRetention: { periodMs, maxBytes } = DEFAULT_LOG_RETENTION } = cluster;
  const isUnlimited = logDriver.options?.['max-size'] === '-1';
  return (
    <SettingsPanel group="logs">
      <dl>
        <Setting
          name={t('labels.driver')}
          value={[logDriver.name, ...optionLines(logDriver.options)].join(' ')}
        >
          {isUnlimited ? <span className="block text-warn">{t('unlimited')}</span> : null}
          {t('hints.driver')}
        </Setting>
        <Setting name={t('labels.period')} value={periodMs === 0 ? t('off') : duration(periodMs)}>
          {t('hints.period')}
        </Setting>
        <Setting name={t('labels.size')} value={bytes(maxBytes)}>
          {t('hints.size')}
        </Setting>
      </dl>
    </SettingsPanel>
  );
}

type LockAction = 'on' | 'off' | 'show' | 'rotate';

function AutolockPanel({ isOn }: { readonly isOn: boolean }) {
  const t = useTranslations('cluster');
  const write = useBlocked('cluster.write');
  const read = useBlocked('unlockKey.read');
  const rotate = useBlocked('unlockKey.rotate');
  const [action, setAction] = useState<LockAction>();
  const actions: readonly (readonly [LockAction, string | undefined])[] = isOn
    ? [
        ['show', read],
        ['rotate', rotate],
        ['off', write],
      ]
    : [['on', write ?? read]];
  return (
    <Panel title={t('lock')} isSpaced>
      <StateBadge
        state={
          isOn
            ? { family: 'ok', glyph: 'complete', label: 'manager.autolockEnabled' }
            : { family: 'off', glyph: 'stopped', label: 'manager.autolockDisabled' }
        }
      />
      <p className="text-muted">{t('lockText')}</p>
      <div className="flex flex-wrap gap-2">
        {actions.map(([verb, blocked]) => (
          <Button key={verb} blocked={blocked} onClick={() => setAction(verb)}>
            {t(`lockVerbs.${verb}`)}
          </Button>
        ))}
      </div>
      {action === undefined ? null : <LockDialog mode={action} onClose={() => setAction(undefined)} />}
    </Panel>
  );
}

/** Panel for the join tokens. They are fetched on demand, because they are secrets and each read is audited. */
function JoinTokensPanel() {
  const t = useTranslations('cluster');
  const blocked = useBlocked('joinToken.read');
  const [isOpen, setOpen] = useState(false);
  return (
    <Panel title={t('tokens')} isSpaced>
      <p className="text-muted">{t('tokensText')}</p>
      <div className="flex flex-wrap gap-2">
        <Button blocked={blocked} onClick={() => setOpen(true)}>
          {t('showTokens')}
        </Button>
        <LinkButton href={routes.addNode()} tone="ghost">
          {t('addNode')}
        </LinkButton>
      </div>
      {isOpen ? <JoinTokens onClose={() => setOpen(false)} /> : null}
    </Panel>
  );
}

function RootCertificate({ cluster: { ca, caRotation } }: { readonly cluster: ClusterRow }) {
  const blocked = useBlocked('cluster.write');
  const [isRotating, setRotating] = useState(false);
  const t = useTranslations('cluster');
  const format = useFormatter();
  const expiries = useRows('nodes').flatMap(({ certificate }) =>
    certificate === undefined ? [] : [certificate.expiresAtMs],
  );
  return (
    <Panel
      title={t('rootCa')}
      isSpaced
      actions={
        <Button blocked={blocked ?? (caRotation && t('rotation.running'))} onClick={() => setRotating(true)}>
          {t('rotation.rotate')}
        </Button>
      }
    >
      <p className="text-muted">{t('rootCaText')}</p>
      {caRotation === undefined ? null : <CaRotationProgress />}
      {isRotating ? <RotateCaDialog onClose={() => setRotating(false)} /> : null}
      <Facts>
        {ca.externalUrls === undefined ? null : (
          <Fact name={t('rotation.external')}>{ca.externalUrls.join(' ')}</Fact>
        )}
        {ca.expiresAtMs === undefined ? null : (
          <Fact name={t('expires')}>{format.dateTime(ca.expiresAtMs, { dateStyle: 'long' })}</Fact>
        )}
        {expiries.length === 0 ? null : (
          <Fact name={t('nodeExpiry')}>
            {format.dateTime(Math.min(...expiries), { dateStyle: 'long' })}
            <span className="block text-xs text-muted">{t('renewed')}</span>
          </Fact>
        )}
      </Facts>
      <CopyField hasVisibleLabel label={t('fingerprint')} text={ca.fingerprint} />
      <CopyField
        hasVisibleLabel
        label={t('certificate')}
        text={ca.certificatePem}
        shown={`${ca.certificatePem.split('\n', 1)[0] ?? ''} …`}
      />
    </Panel>
  );
}
