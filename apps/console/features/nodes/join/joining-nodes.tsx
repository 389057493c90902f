'use client';

import { useEffect, useState, type ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import { nodeState } from '@skep/reasons';

import { NodeLink } from '../../../components/cluster/entity-links.tsx';
import { useRows } from '../../../live/live.tsx';
import { nodeName, type NodeRow } from '../../../live/rows.ts';
import { Button } from '../../../ui/controls/button.tsx';
import { CopyField } from '../../../ui/controls/copy.tsx';
import { Bytes, Cpus, RelTime } from '../../../ui/format/quantity.tsx';
import { Panel } from '../../../ui/layout/panel.tsx';
import { StateBadge } from '../../../ui/status/state-badge.tsx';
import { StateGlyph } from '../../../ui/status/state-glyph.tsx';
import { digestInToken, installMethodOf, joinAddress, probeCommand } from './join-command.ts';
import { joinProgressOf, isStuck } from './join-progress.ts';

/** Delay before the troubleshooting checklist opens. */
const HELP_DELAY_MS = 60_000;
/** It equals the model's default. An import would add the model to the scripts of this page. */
const DEFAULT_DATA_PATH_PORT = 4789;

/** Shows the nodes that joined since the page was opened, and a troubleshooting checklist. */
export function JoiningNodes({ token }: { readonly token: string }) {
  const t = useTranslations('join');
  const nodes = useRows('nodes');
  const [initialIds] = useState(() => new Set(nodes.map((node) => node.id)));
  const joined = nodes.filter((node) => !initialIds.has(node.id));
  return (
    <div className="min-w-0 space-y-4">
      <Panel title={t('joiningNodes')} isFlush>
        <ul aria-live="polite" className="divide-y divide-line/60">
          {joined.map((node) => (
            <JoiningNode key={node.id} node={node} />
          ))}
        </ul>
        {joined.length === 0 ? (
          <p className="flex items-center gap-2 px-4 py-6 text-muted">
            <StateGlyph glyph="pending" family="go" />
            {t('waiting')}
          </p>
        ) : null}
      </Panel>
      <Help token={token} nodes={nodes} isNeeded={isStuck(joined)} />
    </div>
  );
}

function JoiningNode({ node }: { readonly node: NodeRow }) {
  const t = useTranslations('join');
  const { done, next } = joinProgressOf(node);
  return (
    <li className="animate-rise space-y-1 px-4 py-3">
      <div className="flex items-baseline justify-between gap-3">
        <NodeLink name={nodeName(node)} id={node.id} />
        <StateBadge state={nodeState(node)} />
      </div>
      <p className="flex flex-wrap gap-x-3 text-xs text-muted">
        <code>{node.status.addr}</code>
        {node.description === undefined ? null : (
          <>
            <Cpus nanos={node.description.resources.nanoCpus} />
            <Bytes value={node.description.resources.memoryBytes} />
          </>
        )}
        <RelTime atMs={node.createdAtMs} />
      </p>
      <ol className="space-y-0.5 text-xs">
        {[t('issued'), ...done.map((step) => t(`done.${step}`))].map((text) => (
          <li key={text} className="flex items-center gap-2">
            <StateGlyph glyph="complete" family="ok" />
            {text}
          </li>
        ))}
        {next === undefined ? null : (
          <li className="flex items-center gap-2 text-muted">
            <StateGlyph glyph="pending" family="go" />
            {t(`next.${next}`)}
          </li>
        )}
      </ol>
    </li>
  );
}

interface HelpProps {
  readonly token: string;
  readonly nodes: readonly NodeRow[];
  readonly isNeeded: boolean;
}

/** Troubleshooting checklist. It opens after a minute without a completed join, unless the user has toggled it. */
function Help({ token, nodes, isNeeded }: HelpProps) {
  const t = useTranslations('join');
  const [isLate, setLate] = useState(false);
  const [override, setOverride] = useState<boolean>();
  useEffect(() => {
    if (!isNeeded) {
      return undefined;
    }
    const timer = setTimeout(() => {
      setLate(true);
    }, HELP_DELAY_MS);
    return () => {
      clearTimeout(timer);
      setLate(false);
    };
  }, [isNeeded]);
  const isOpen = override ?? (isLate && isNeeded);
  return (
    <Panel
      title={t('checklist')}
      actions={
        <Button
          tone="ghost"
          aria-expanded={isOpen}
          onClick={() => {
            setOverride(!isOpen);
          }}
        >
          {isOpen ? t('hideChecklist') : t('showChecklist')}
        </Button>
      }
    >
      {isOpen ? <Checks token={token} nodes={nodes} /> : <p className="text-muted">{t('checklistText')}</p>}
    </Panel>
  );
}

function Checks({ token, nodes }: Omit<HelpProps, 'isNeeded'>) {
  const t = useTranslations('join');
  const code = (chunks: ReactNode) => <code className="text-text">{chunks}</code>;
  const isService = installMethodOf(nodes) !== 'source';
  const digest = digestInToken(token);
  const address = joinAddress(nodes);
  const vxlanPort = useRows('cluster')[0]?.dataPathPort ?? DEFAULT_DATA_PATH_PORT;
  return (
    <ol className="space-y-3 text-muted">
      <Check
        text={t.rich('portManager', { code, port: address.slice(address.lastIndexOf(':') + 1) })}
        name={t('probe')}
        command={probeCommand(address)}
      />
      {isService ? (
        <Check text={t.rich('daemon', { code })} name={t('daemonLog')} command="journalctl -u skep -n 50" />
      ) : null}
      <Check text={t('clock')} name={t('clockShow')} command="date -u" />
      {digest === undefined ? null : (
        <Check text={t.rich('caMismatch', { code })} name={t('fingerprint')} command={digest} />
      )}
      <Check
        text={t.rich('portVxlan', { code, port: String(vxlanPort) })}
        name={t('doctor')}
        command="swarm doctor"
      />
      <Check
        text={t('cloudLog')}
        name={t('cloudLogShow')}
        command="tail -n 50 /var/log/cloud-init-output.log"
      />
    </ol>
  );
}

interface CheckProps {
  readonly text: ReactNode;
  /** Label of the command or value. */
  readonly name: string;
  readonly command: string;
}

function Check({ text, name, command }: CheckProps) {
  return (
    <li className="space-y-1">
      <p>{text}</p>
      <p className="text-xs">{name}</p>
      <CopyField label={name} text={command} />
    </li>
  );
}
