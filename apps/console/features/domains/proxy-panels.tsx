'use client';

import { Pencil } from 'lucide-react';
import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { ProxyNodeView, ProxyView } from '@skep/contract';
import { PROXY_HEADER_BYTES } from '@skep/model/proxy-limits';

import { useProxy } from '../../api/use-domains.ts';
import { NodeLink } from '../../components/cluster/entity-links.tsx';
import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { Fact, FactsPanel, Panel } from '../../ui/layout/panel.tsx';
import { Pending } from '../../ui/layout/states.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { StateBadge } from '../../ui/status/state-badge.tsx';
import { useBlocked } from '../session/blocked.ts';
import { proxyState } from './domain-state.ts';
import { FloatingIpPanel } from './floating-ip-panel.tsx';

const ProxyDialog = lazyDialog(async () => (await import('./proxy-dialog.tsx')).ProxyDialog);

/** Shows the state of the ingress proxy on each node, and its settings. */
export function ProxyPanels() {
  const t = useTranslations('domains.proxy');
  const query = useProxy();
  if (query.data === undefined) {
    return <Pending query={query} errorTitle={t('failed')} rows={4} />;
  }
  return (
    <>
      <InlineProblem error={query.error} padding="px-4 pb-3 sm:px-6" />
      <div className="grid items-start gap-4 px-4 pt-1 pb-4 sm:px-6 lg:grid-cols-2">
        <div className="min-w-0 space-y-4">
          <Settings settings={query.data.settings} onSaved={query.reload} />
          <FloatingIpPanel />
        </div>
        <Panel title={t('nodes')} isFlush>
          <ul className="divide-y divide-line/60">
            {query.data.nodes.map((node) => (
              <NodeLine key={node.id} node={node} />
            ))}
          </ul>
        </Panel>
      </div>
    </>
  );
}

function NodeLine({ node }: { readonly node: ProxyNodeView }) {
  const t = useTranslations('domains.proxy');
  const { id, name, state, message } = node;
  return (
    <li className="px-4 py-1">
      <div className="flex min-h-6 flex-wrap items-center gap-x-3">
        <StateBadge state={proxyState(node)} className="w-32" />
        <NodeLink name={name} id={id} className="py-0.5 break-all" />
        {state === 'idle' || state === 'excluded' ? (
          <span className="text-xs text-muted max-sm:basis-full max-sm:pb-1">{t(state)}</span>
        ) : null}
      </div>
      {message === undefined ? null : <p className="text-xs break-words text-muted">{message}</p>}
    </li>
  );
}

interface SettingsProps {
  readonly settings: ProxyView['settings'];
  readonly onSaved: () => void;
}

function Settings({ settings, onSaved }: SettingsProps) {
  const t = useTranslations('domains.proxy');
  const blocked = useBlocked('cluster.write');
  const [isEditing, setEditing] = useState(false);
  const fact = (field: keyof ProxyView['settings'], unset = t('none')) => {
    const text = [settings[field] ?? []].flat().join(', ');
    return (
      <Fact name={t(`labels.${field}`)}>
        {text === '' ? <span className="text-muted">{unset}</span> : <code>{text}</code>}
      </Fact>
    );
  };
  return (
    <>
      <FactsPanel
        title={t('settings')}
        actions={
          <Button icon={<Pencil size={14} />} blocked={blocked} onClick={() => setEditing(true)}>
            {t('edit')}
          </Button>
        }
      >
        {fact('consoleDomain')}
        {fact('nodeLabel', t('allNodes'))}
        {fact('httpPort')}
        {fact('httpsPort')}
        {fact('trustedProxies')}
        {fact('proxyProtocolFrom')}
        {fact('defaultCertificate', t('selfSigned'))}
        <Fact name={t('labels.maxHeaderBytes')}>
          <code>{(settings.maxHeaderBytes ?? PROXY_HEADER_BYTES.default) / 1024}</code>
        </Fact>
        <Fact name={t('http2')}>{t(settings.preferHttp2 === true ? 'http2Always' : 'http2Auto')}</Fact>
      </FactsPanel>
      {isEditing ? (
        <ProxyDialog settings={settings} onSaved={onSaved} onClose={() => setEditing(false)} />
      ) : null}
    </>
  );
}
