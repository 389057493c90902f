'use client';

import { Pencil, Plus, Trash2 } from 'lucide-react';
import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { FloatingIpView } from '@skep/contract';

import { useFloatingIp } from '../../api/use-domains.ts';
import { NodeLink } from '../../components/cluster/entity-links.tsx';
import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { Banner, Fact, Facts, Panel } from '../../ui/layout/panel.tsx';
import { Pending } from '../../ui/layout/states.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { StateBadge } from '../../ui/status/state-badge.tsx';
import { useBlocked } from '../session/blocked.ts';
import { floatingIpState } from './domain-state.ts';

const dialogs = () => import('./floating-ip-dialogs.tsx');
const SetDialog = lazyDialog(async () => (await dialogs()).SetFloatingIpDialog);
const RemoveDialog = lazyDialog(async () => (await dialogs()).RemoveFloatingIpDialog);

const TONES: Readonly<Partial<Record<string, 'bad' | 'warn'>>> = { error: 'bad', warning: 'warn' };

/** Shows the floating IP and which node holds it. */
export function FloatingIpPanel() {
  const t = useTranslations('domains.floatingIp');
  const query = useFloatingIp();
  const blocked = useBlocked('cluster.write');
  const [dialog, setDialog] = useState<'set' | 'remove'>();
  if (query.data === undefined) {
    return <Pending query={query} errorTitle={t('failed')} rows={2} />;
  }
  const { item } = query.data;
  const done = { onSaved: query.reload, onClose: () => setDialog(undefined) };
  const actions = (
    <>
      <Button
        icon={item === null ? <Plus size={14} /> : <Pencil size={14} />}
        blocked={blocked}
        onClick={() => setDialog('set')}
      >
        {t(item === null ? 'add' : 'change')}
      </Button>
      {item === null ? null : (
        <Button icon={<Trash2 size={14} />} blocked={blocked} onClick={() => setDialog('remove')}>
          {t('remove')}
        </Button>
      )}
    </>
  );
  return (
    <>
      <Panel title={t('title')} actions={actions} isSpaced>
        <InlineProblem error={query.error} />
        {item === null ? <p className="text-muted">{t('none')}</p> : <Details item={item} />}
      </Panel>
      {dialog === 'set' ? <SetDialog current={item} {...done} /> : null}
      {dialog === 'remove' && item !== null ? <RemoveDialog address={item.address} {...done} /> : null}
    </>
  );
}

function Details({ item: { address, hook, nodes, problems } }: { readonly item: FloatingIpView }) {
  const t = useTranslations('domains.floatingIp');
  return (
    <>
      {problems.map(({ code, severity, message }) => (
        <Banner key={code} tone={TONES[severity] ?? 'wait'}>
          {message}
        </Banner>
      ))}
      <Facts>
        <Fact name={t('labels.address')}>
          <code>{address}</code>
        </Fact>
        <Fact name={t('labels.mode')}>
          {hook === undefined ? t('modes.vrrp') : t('hookAt', { host: new URL(hook.statusUrl).host })}
        </Fact>
      </Facts>
      <ul className="divide-y divide-line/60 border-t border-line/60">
        {nodes.map((node) => (
          <li key={node.id} className="py-1">
            <div className="flex min-h-6 flex-wrap items-center gap-x-3">
              <StateBadge state={floatingIpState(node)} className="w-32" />
              <NodeLink name={node.name} id={node.id} className="py-0.5 break-all" />
            </div>
            {node.message === undefined ? null : (
              <p className="text-xs break-words text-muted">{node.message}</p>
            )}
          </li>
        ))}
      </ul>
    </>
  );
}
