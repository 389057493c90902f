'use client';

import { useState, type ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import { call } from '../../../api/call.ts';
import { useMutation } from '../../../api/use-request.ts';
import { useRows } from '../../../live/live.tsx';
import { Button } from '../../../ui/controls/button.tsx';
import { CopyField } from '../../../ui/controls/copy.tsx';
import { TextField } from '../../../ui/controls/field.tsx';
import { ViewSwitch } from '../../../ui/controls/view-switch.tsx';
import { Panel } from '../../../ui/layout/panel.tsx';
import { InlineProblem } from '../../../ui/status/problem.tsx';
import { useBlocked } from '../../session/blocked.ts';
import { cloudConfig, installMethodOf, isHttpUrl, joinCommand, type InstallMethod } from './join-command.ts';

export type Role = 'worker' | 'manager';

const METHODS = ['host', 'ssh', 'cloud'] as const;

interface InstallLine {
  readonly key: 'installDeb' | 'installTar' | 'installPackages' | 'installBuild' | 'installStart';
  readonly command: string;
}

/** Install commands for each method. They run as root in the directory of the package or the source. */
const INSTALL: Readonly<Record<InstallMethod, readonly InstallLine[]>> = {
  deb: [{ key: 'installDeb', command: 'apt install ./skep_*.deb' }],
  tar: [{ key: 'installTar', command: 'tar -xf skep-*.tar.xz && sh skep-*/install.sh' }],
  source: [
    {
      key: 'installPackages',
      command:
        'apt-get install -y busybox-static conmon crun git haproxy iproute2 nftables procps socat tini',
    },
    {
      key: 'installBuild',
      command: 'npm ci && npm run build && ln -sf "$PWD/apps/cli/dist/swarm.mjs" /usr/local/bin/swarm',
    },
    { key: 'installStart', command: 'agent/dist/swarmd.mjs' },
  ],
};

const code = (chunks: ReactNode) => <code className="text-text">{chunks}</code>;

function mask(token: string): string {
  return token.replace(/^(SWMTKN-1-.{4}).*(.{4})$/, '$1…$2');
}

interface JoinMethodsProps {
  readonly role: Role;
  readonly token: string;
  readonly onRotated: () => void;
}

/** Shows the instructions to join a host: manually, over SSH or with cloud-init. */
export function JoinMethods({ role, token, onRotated }: JoinMethodsProps) {
  const t = useTranslations('join');
  const nodes = useRows('nodes');
  const [method, setMethod] = useState<(typeof METHODS)[number]>('host');
  const [isShown, setShown] = useState(false);
  const command = joinCommand(token, nodes);
  const shown = (text: string) => (isShown ? text : text.replace(token, mask(token)));
  const reveal = (
    <Button
      tone="ghost"
      aria-pressed={isShown}
      onClick={() => {
        setShown(!isShown);
      }}
    >
      {isShown ? t('hide') : t('reveal')}
    </Button>
  );
  return (
    <>
      <ViewSwitch
        label={t('method')}
        value={method}
        options={METHODS.map((value) => ({ value, label: t(`methods.${value}`) }))}
        onChange={setMethod}
      />
      {method === 'host' ? (
        <>
          <Install kind={installMethodOf(nodes)} />
          <Panel title={t('command')} actions={reveal} isSpaced>
            <p className="text-muted">{t('commandText')}</p>
            <CopyField label={t('command')} text={command} shown={shown(command)} />
            <Rotate role={role} onRotated={onRotated} />
          </Panel>
        </>
      ) : null}
      {method === 'ssh' ? <SshInstructions role={role} /> : null}
      {method === 'cloud' ? <CloudInitInstructions command={command} shown={shown} reveal={reveal} /> : null}
    </>
  );
}

function Install({ kind }: { readonly kind: InstallMethod }) {
  const t = useTranslations('join');
  return (
    <Panel title={t('install')} isSpaced>
      <p className="text-muted">
        {kind === 'source' ? t.rich('installText', { code }) : t('installPackage')}
      </p>
      {INSTALL[kind].map(({ key, command }) => (
        <CopyField key={key} hasVisibleLabel label={t(key)} text={command} />
      ))}
    </Panel>
  );
}

function Rotate({ role, onRotated }: Omit<JoinMethodsProps, 'token'>) {
  const t = useTranslations('join');
  const blocked = useBlocked('joinToken.rotate');
  const rotate = useMutation(async () => {
    await call('rotateJoinToken', { body: { role } });
    onRotated();
  });
  return (
    <>
      <p className="flex flex-wrap items-center gap-2 text-muted">
        <span className="flex-1">{t('rotateText')}</span>
        <Button blocked={blocked} busy={rotate.isBusy} onClick={() => void rotate.run()}>
          {t('rotate')}
        </Button>
      </p>
      <InlineProblem error={rotate.error} />
    </>
  );
}

function SshInstructions({ role }: { readonly role: Role }) {
  const t = useTranslations('join');
  return (
    <Panel title={t('ssh')} isSpaced>
      <p className="text-muted">{t.rich('sshText', { code })}</p>
      <CopyField
        label={t('ssh')}
        text={`swarm node add ${role === 'manager' ? '--manager ' : ''}ssh://root@HOST`}
      />
    </Panel>
  );
}

interface CloudInitInstructionsProps {
  readonly command: string;
  readonly shown: (text: string) => string;
  readonly reveal: ReactNode;
}

function CloudInitInstructions({ command, shown, reveal }: CloudInitInstructionsProps) {
  const t = useTranslations('join');
  const [url, setUrl] = useState('');
  const isInvalid = url.trim() !== '' && !isHttpUrl(url.trim());
  const text = cloudConfig(command, isInvalid ? '' : url.trim());
  return (
    <Panel title={t('cloud')} actions={reveal} isSpaced>
      <p className="text-muted">{t('cloudText')}</p>
      <TextField
        label={t('packageUrl')}
        hint={t('packageUrlHint')}
        error={isInvalid ? t('packageUrlInvalid') : undefined}
        mono
        example="https://files.example.org/skep_amd64.deb"
        value={url}
        onChange={setUrl}
      />
      {isInvalid ? null : <CopyField label={t('cloud')} text={text} shown={shown(text)} />}
    </Panel>
  );
}
