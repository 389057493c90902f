'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { CaStatusView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { usePolling } from '../../api/use-polling.ts';
import { useMutation } from '../../api/use-request.ts';
import { Button } from '../../ui/controls/button.tsx';
import { CopyField } from '../../ui/controls/copy.tsx';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { FAMILY_TEXT } from '../../ui/status/state-glyph.tsx';
import { useBlocked } from '../session/blocked.ts';

type Rotation = NonNullable<CaStatusView['rotation']>;

const POLL_MS = 1_000;
const NODES_SHOWN_MAX = 50;
/** Nodes that block the rotation come first. */
const STATES = ['failed', 'offline', 'pending', 'done'] as const;
const FAMILIES = { failed: 'bad', offline: 'warn', pending: 'off', done: 'ok' } as const;

/** The progress of a CA rotation on each node. */
export function CaRotationProgress() {
  const t = useTranslations('cluster.rotation');
  const blocked = useBlocked('cluster.write');
  const [isCancelling, setCancelling] = useState(false);
  const { data, error } = usePolling('ca', (signal) => call('getCaStatus', { signal }), POLL_MS);
  const cancel = useMutation(async () => {
    await call('cancelCaRotation');
    setCancelling(false);
  });
  const resume = useMutation(() => call('resumeCaRotation'));
  const rotation = data?.rotation;
  const done = rotation?.nodes.filter(({ state }) => state === 'done').length ?? 0;
  return (
    <div className="space-y-3 rounded-md border border-line p-3">
      {rotation === undefined ? null : (
        <>
          <p role="status">
            <span className="block font-medium">{t(rotation.isCancelled ? 'cancelling' : 'running')}</span>
            {t(`phases.${rotation.phase}`)} {t('count', { done, total: rotation.nodes.length })}
          </p>
          <NodeList nodes={rotation.nodes} />
          <CopyField hasVisibleLabel label={t('target')} text={rotation.to.fingerprint} />
          {rotation.phase === 'retire' ? null : rotation.isCancelled ? (
            <Button blocked={blocked} busy={resume.isBusy} onClick={() => void resume.run()}>
              {t('resume')}
            </Button>
          ) : (
            <Button blocked={blocked} onClick={() => setCancelling(true)}>
              {t('cancel')}
            </Button>
          )}
          <InlineProblem error={resume.error} />
        </>
      )}
      {error === undefined ? null : (
        <>
          <p className="text-muted">{t('reload')}</p>
          <InlineProblem error={error} />
        </>
      )}
      {isCancelling ? (
        <ActionDialog
          title={t('cancel')}
          description={t('cancelText')}
          confirm={t('cancel')}
          cancel={t('continue')}
          command="swarm ca --cancel"
          action={cancel}
          onClose={() => setCancelling(false)}
        />
      ) : null}
    </div>
  );
}

function NodeList({ nodes }: Pick<Rotation, 'nodes'>) {
  const t = useTranslations('cluster.rotation');
  const sorted = STATES.flatMap((state) => nodes.filter((node) => node.state === state));
  return (
    <ul className="space-y-1">
      {sorted.slice(0, NODES_SHOWN_MAX).map(({ id, name, state, error }) => (
        <li key={id} className="flex flex-wrap justify-between gap-x-4">
          <span className="font-mono text-code">{name}</span>
          <span className={FAMILY_TEXT[FAMILIES[state]]}>{t(`states.${state}`)}</span>
          {error === undefined ? null : (
            <span className="w-full text-xs break-words text-muted">{error}</span>
          )}
        </li>
      ))}
      {nodes.length > NODES_SHOWN_MAX ? (
        <li className="text-muted">{t('more', { count: nodes.length - NODES_SHOWN_MAX })}</li>
      ) : null}
    </ul>
  );
}
