'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import {
  departureObstacle,
  faultTolerance,
  faultToleranceWith,
  faultToleranceWithout,
  isEnded,
} from '@skep/reasons';

import { isNodeLocal } from '@skep/model/volume-storage';

import { call } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import { usePlacements } from '../../api/use-volumes.ts';
import { useRows, useWaitForRevision, useTasksOf } from '../../live/live.tsx';
import { nodeName, nodeRef, type NodeRow } from '../../live/rows.ts';
import { Checkbox } from '../../ui/controls/field.tsx';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { offerUndo } from '../undo/offer.ts';
import { boundServices } from '../volumes/copies.ts';
import { AcceptDialog } from './accept-dialog.tsx';
import { DrainDialog } from './drain-dialog.tsx';
import { FailoverDialog } from './failover-dialog.tsx';

type SimpleAction = 'pause' | 'active' | 'promote' | 'demote' | 'remove';

export type NodeAction = SimpleAction | 'drain' | 'failover' | 'poweredOff' | 'accept';

interface NodeDialogProps<Verb = NodeAction> {
  readonly verb: Verb;
  readonly node: NodeRow;
  readonly onClose: () => void;
}

async function apply(
  verb: SimpleAction,
  node: NodeRow,
  query: { readonly force?: true; readonly poweredOff?: true },
): Promise<{ readonly rev: number }> {
  const params = { node: node.id };
  switch (verb) {
    case 'pause':
    case 'active':
      return call('patchNode', { params, query: { version: node.version }, body: { availability: verb } });
    case 'promote':
      return call('promoteNode', { params });
    case 'demote':
      return call('demoteNode', { params });
    case 'remove':
      return call('removeNode', { params, query });
  }
}

const COMMANDS: Readonly<Record<SimpleAction, (name: string) => string>> = {
  pause: (name) => `swarm node update --availability pause ${name}`,
  active: (name) => `swarm node update --availability active ${name}`,
  promote: (name) => `swarm node promote ${name}`,
  demote: (name) => `swarm node demote ${name}`,
  remove: (name) => `swarm node rm ${name}`,
};

const flagsOf = (isForced: boolean, isPoweredOff: boolean): string =>
  `${isForced ? ' --force' : ''}${isPoweredOff ? ' --powered-off' : ''}`;

/** Whether the tasks of a node that is down may still run. */
const mayStillRun = ({ status }: NodeRow, taskCount: number): boolean =>
  status.state === 'down' && status.isPoweredOff !== true && taskCount > 0;

/** Dialog that explains and confirms an action on a node. */
export function NodeDialog({ verb, ...props }: NodeDialogProps) {
  if (verb === 'failover' || verb === 'poweredOff') {
    return <FailoverDialog verb={verb} {...props} />;
  }
  if (verb === 'accept') {
    return <AcceptDialog {...props} />;
  }
  return verb === 'drain' ? <DrainDialog {...props} /> : <SimpleDialog verb={verb} {...props} />;
}

function SimpleDialog({ verb, node, onClose }: NodeDialogProps<SimpleAction>) {
  const t = useTranslations('nodes');
  const waitForRevision = useWaitForRevision();
  const nodes = useRows('nodes');
  const tasks = useTasksOf('node', node.id).filter((task) => !isEnded(task));
  const [isForced, setForced] = useState(false);
  const [isPoweredOff, setPoweredOff] = useState(false);
  const name = nodeName(node);
  const action = useMutation(async () => {
    const { rev } = await apply(verb, node, {
      ...(isForced && { force: true }),
      ...(isPoweredOff && { poweredOff: true }),
    });
    await waitForRevision(rev);
    onClose();
    if (verb === 'pause' || verb === 'active') {
      const { availability: before } = node.spec;
      offerUndo({ name, change: { kind: 'availability', id: node.id, before, after: verb } });
    }
  });
  const current = faultTolerance(nodes);
  const after = verb === 'promote' ? faultToleranceWith(nodes, node) : faultToleranceWithout(nodes, node);
  const isLeaving = verb === 'remove' || verb === 'demote';
  const obstacle = isLeaving ? departureObstacle(verb, node, nodes) : undefined;
  const unreachable = nodes.filter(({ manager }) => manager?.reachability === 'unreachable').map(nodeName);
  const refusal = obstacle && t(`obstacles.${obstacle}`, { ...after, names: unreachable.join(', ') });
  const isManager = node.manager !== undefined;
  const needsForce = verb === 'remove' && (isManager || node.status.state !== 'down');
  const unforced = needsForce && !isForced ? t(isManager ? 'removeManager' : 'removeNotDown') : undefined;
  return (
    <ActionDialog
      title={t(`dialog.${verb}`, { name })}
      description={t(`explain.${verb}`)}
      confirm={t(`verbs.${verb}`)}
      tone={isLeaving ? 'danger' : 'primary'}
      blocked={refusal ?? unforced}
      action={action}
      command={`${COMMANDS[verb](nodeRef(node, nodes))}${flagsOf(isForced, isPoweredOff)}`}
      onClose={onClose}
    >
      {verb === 'remove' ? (
        <>
          <p className="figures">{t('moving', { count: tasks.length })}</p>
          <RemovedVolumes nodeId={node.id} />
        </>
      ) : null}
      {refusal === undefined ? null : <Banner tone="bad">{refusal}</Banner>}
      {refusal === undefined && (verb === 'promote' || (isLeaving && isManager)) ? (
        <Banner tone={after.tolerance === 0 ? 'warn' : 'off'}>
          {t('tolerance', {
            before: current.managers,
            after: after.managers,
            mayBefore: current.tolerance,
            mayAfter: after.tolerance,
          })}
        </Banner>
      ) : null}
      {needsForce && refusal === undefined ? (
        <Checkbox label={t('force')} hint={t('forceHint')} checked={isForced} onChange={setForced} />
      ) : null}
      {verb === 'remove' && mayStillRun(node, tasks.length) ? (
        <Checkbox label={t('powerOffChecked')} checked={isPoweredOff} onChange={setPoweredOff} />
      ) : null}
    </ActionDialog>
  );
}

/** Shows the effect of removing a node on its volumes. */
function RemovedVolumes({ nodeId }: { readonly nodeId: string }) {
  const t = useTranslations('nodes.removal');
  const { data, error } = usePlacements({ node: nodeId });
  const copies = data?.items.filter((copy) => isNodeLocal(copy) && copy.state !== 'stale') ?? [];
  const isBound = copies.some((copy) => boundServices(copy).length > 0);
  if (data === undefined || copies.length === 0) {
    return <InlineProblem error={error} />;
  }
  return (
    <Banner tone={isBound ? 'bad' : 'warn'}>
      <p>{t('volumes', { count: copies.length })}</p>
      <ul className="my-1 max-h-40 overflow-y-auto break-words">
        {copies.map((copy) => (
          <li key={copy.name}>
            <code>{copy.name}</code>{' '}
            <span className="text-muted">
              {[
                ...boundServices(copy),
                copy.lastBackup === undefined ? t('noBackup') : t('backup', { at: copy.lastBackup.atMs }),
              ].join(' · ')}
            </span>
          </li>
        ))}
      </ul>
      {isBound ? <p>{data.isFailoverEnabled ? t('startEmpty') : t('wait')}</p> : null}
    </Banner>
  );
}
