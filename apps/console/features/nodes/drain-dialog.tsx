'use client';

import { useRouter } from 'next/navigation';
import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { call, useSyncedCall } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import { usePlacements } from '../../api/use-volumes.ts';
import { TargetNode, withFlags } from '../../components/cluster/transfer-fields.tsx';
import { useRows } from '../../live/live.tsx';
import { nodeName, nodeRef, type NodeRow } from '../../live/rows.ts';
import { routes } from '../../navigation/routes.ts';
import { Button } from '../../ui/controls/button.tsx';
import { CliEquivalent } from '../../ui/controls/cli-equivalent.tsx';
import { Dialog } from '../../ui/dialogs/dialog.tsx';
import { Loading } from '../../ui/layout/states.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { useBlocked } from '../session/blocked.ts';
import { offerUndo } from '../undo/offer.ts';
import { DrainImpact } from './drain-impact.tsx';

interface DrainDialogProps {
  readonly node: NodeRow;
  readonly onClose: () => void;
}

/** Dialog that previews a drain and offers to move the node's volumes first. */
export function DrainDialog({ node, onClose }: DrainDialogProps) {
  const t = useTranslations('nodes');
  const c = useTranslations('common');
  const router = useRouter();
  const syncedCall = useSyncedCall();
  const ref = nodeRef(node, useRows('nodes'));
  const moveBlocked = useBlocked('volume.write');
  const { data, error } = usePlacements({ node: node.id });
  const [to, setTo] = useState('');
  const name = nodeName(node);
  const params = { node: node.id };
  // Slot 0 belongs to a global service, whose volumes are not moved.
  const canMove =
    data?.items.some(
      ({ state, users }) =>
        state === 'bound' && users.some(({ slot, serviceId }) => slot > 0 && serviceId !== undefined),
    ) === true;
  const drainMutation = useMutation(async () => {
    await syncedCall('patchNode', {
      params,
      query: { version: node.version },
      body: { availability: 'drain' },
    });
    onClose();
    offerUndo({
      name,
      change: { kind: 'availability', id: node.id, before: node.spec.availability, after: 'drain' },
    });
  });
  const moveMutation = useMutation(async () => {
    await call('moveNodeVolumes', { params, body: { drain: true, ...(to === '' ? {} : { to }) } });
    onClose();
    router.push(routes.volumes());
  });
  const isLoading = data === undefined && error === undefined;
  return (
    <Dialog
      onClose={onClose}
      title={t('dialog.drain', { name })}
      description={t('explain.drain')}
      footer={
        <>
          <Button onClick={onClose}>{c('cancel')}</Button>
          <Button
            tone={canMove ? 'danger' : 'primary'}
            busy={drainMutation.isBusy || isLoading}
            onClick={() => void drainMutation.run()}
          >
            {canMove ? t('drainOnly') : t('verbs.drain')}
          </Button>
          {canMove ? (
            <Button
              tone="primary"
              blocked={moveBlocked}
              busy={moveMutation.isBusy}
              onClick={() => void moveMutation.run()}
            >
              {t('moveThenDrain')}
            </Button>
          ) : null}
        </>
      }
    >
      <div className="space-y-4">
        {node.manager === undefined ? null : <p className="text-muted">{t('drainManager')}</p>}
        {isLoading ? <Loading rows={3} /> : null}
        {data === undefined ? null : <DrainImpact node={node} volumes={data} />}
        {canMove ? (
          <>
            <p className="text-muted">{t('moveThenDrainText')}</p>
            <TargetNode value={to} onChange={setTo} exceptId={node.id} />
          </>
        ) : null}
        <InlineProblem error={moveMutation.error ?? drainMutation.error ?? error} />
        <CliEquivalent
          command={
            canMove
              ? withFlags(`swarm node drain ${ref} --move-volumes`, { to })
              : `swarm node update --availability drain ${ref}`
          }
        />
      </div>
    </Dialog>
  );
}
