'use client';

import { useTranslations } from 'use-intl';

import type { Plan, ServiceRevisionView } from '@skep/contract';
import type { ServiceSpec } from '@skep/model';

import { call, useSyncedCall } from '../../api/call.ts';
import { useQuery } from '../../api/use-request.ts';
import { PlanPanel } from '../../components/changes/plan-panel.tsx';
import { useChangeText } from '../../components/changes/use-change-text.ts';
import { diffPatch } from '../../edit/changes/patch.ts';
import { revertChange, type Change } from '../../edit/changes/revert.ts';
import { useRows } from '../../live/live.tsx';
import { nodeName, type ServiceRow } from '../../live/rows.ts';
import { ActionDialog, type ActionDialogProps } from '../../ui/dialogs/action-dialog.tsx';
import { Loading } from '../../ui/layout/states.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { useBlocked } from '../session/blocked.ts';
import { inverseOf } from '../undo/inverse.ts';
import type { Revertible } from './revertible.ts';

const PAGE_SIZE = 100;
const PAGES_MAX = 10;

interface RevertDialogProps {
  readonly revertible: Exclude<Revertible, { readonly kind: 'stack' }>;
  /** Name of the object in the audit entry. */
  readonly name: string;
  readonly onClose: () => void;
}

/** Dialog that previews and applies the inverse of an audited change, merged with later changes. */
export function RevertDialog({ revertible, name, onClose }: RevertDialogProps) {
  return revertible.kind === 'service' ? (
    <ServiceRevert {...revertible} name={name} onClose={onClose} />
  ) : (
    <NodeRevert {...revertible} name={name} onClose={onClose} />
  );
}

type PartProps<K extends Revertible['kind']> = Omit<RevertDialogProps, 'revertible'> &
  Omit<Extract<Revertible, { readonly kind: K }>, 'kind'>;

/** Returns the service spec before and after a log entry, or undefined if the history lacks either revision. */
async function findChange(
  service: string,
  logIndex: number,
  signal: AbortSignal,
): Promise<Change | undefined> {
  let after: ServiceRevisionView | undefined;
  let cursor: string | undefined;
  for (let page = 0; page < PAGES_MAX; page += 1) {
    const { items, next } = await call('listServiceRevisions', {
      params: { service },
      query: { limit: PAGE_SIZE, ...(cursor === undefined ? {} : { cursor }) },
      signal,
    });
    for (const revision of items) {
      if (after !== undefined) {
        return { before: revision.spec, after: after.spec };
      }
      if (revision.logIndex === logIndex) {
        after = revision;
      }
    }
    if (next === undefined || (after === undefined && (items.at(-1)?.logIndex ?? 0) < logIndex)) {
      return undefined;
    }
    cursor = next;
  }
  return undefined;
}

function ServiceRevert({ id, logIndex, name, onClose }: PartProps<'service'>) {
  const t = useTranslations('history');
  const service = useRows('services').find((each) => each.id === id);
  const changeQuery = useQuery(
    service === undefined ? undefined : `${id} ${String(logIndex)}`,
    async (signal) => ({
      change: await findChange(id, logIndex, signal),
    }),
  );
  if (service !== undefined && changeQuery.data?.change !== undefined) {
    return <ServicePlan service={service} change={changeQuery.data.change} name={name} onClose={onClose} />;
  }
  return (
    <RevertFrame name={name} onClose={onClose} action={() => Promise.resolve()} blocked={t('revertNothing')}>
      {service === undefined ? <p>{t('revertGone', { name })}</p> : null}
      {service !== undefined && changeQuery.data !== undefined ? <p>{t('revertUnknown')}</p> : null}
      {changeQuery.isLoading ? <Loading rows={3} /> : null}
      <InlineProblem error={changeQuery.error} />
    </RevertFrame>
  );
}

interface ServicePlanProps extends Omit<RevertDialogProps, 'revertible'> {
  readonly service: ServiceRow;
  readonly change: Change;
}

function ServicePlan({ service, change, name, onClose }: ServicePlanProps) {
  const t = useTranslations('history');
  const p = useTranslations('plan');
  const syncedCall = useSyncedCall();
  const blocked = useBlocked('service.write');
  const changeText = useChangeText();
  const { value, kept } = revertChange(change, service.spec);
  const spec = value as ServiceSpec;
  const patch = diffPatch(service.spec, spec);
  const isEmpty = Object.keys(patch).length === 0;
  const plan = useQuery<Plan>(isEmpty ? undefined : `${service.id} ${String(service.version)}`, (signal) =>
    call('createPlan', { body: { kind: 'service', service: service.id, spec }, signal }),
  );
  const action = () =>
    syncedCall('patchService', {
      params: { service: service.id },
      query: { version: service.version },
      body: patch,
    });
  const isRejected = plan.error !== undefined || (plan.data?.blockers.length ?? 0) > 0;
  const reason = isEmpty
    ? t('revertNothing')
    : isRejected
      ? t('planFailed')
      : plan.data === undefined || plan.isLoading
        ? p('planning')
        : undefined;
  return (
    <RevertFrame name={name} onClose={onClose} action={action} blocked={blocked ?? reason}>
      {isEmpty ? <p>{t('revertNothing')}</p> : null}
      {kept.length === 0 ? null : (
        <p>{t('revertSkipped', { fields: kept.map((path) => changeText({ path }).label).join(', ') })}</p>
      )}
      {isEmpty || plan.data === undefined ? null : <PlanPanel plan={plan.data} />}
      <InlineProblem error={plan.error} />
    </RevertFrame>
  );
}

function NodeRevert({ id, before, after, name, onClose }: PartProps<'node'>) {
  const t = useTranslations('history');
  const syncedCall = useSyncedCall();
  const blocked = useBlocked('node.operate');
  const nodes = useRows('nodes');
  const node = nodes.find((each) => each.id === id);
  const inverse = inverseOf({ kind: 'availability', id, before, after }, { services: [], nodes });
  const action = () =>
    syncedCall('patchNode', {
      params: { node: id },
      query: node === undefined ? {} : { version: node.version },
      body: { availability: before },
    });
  const displayName = node === undefined ? name : nodeName(node);
  const text =
    inverse.act !== 'nothing'
      ? t(`revertAvailability.${before}`, { name: displayName })
      : t(inverse.because === 'gone' ? 'revertGone' : 'revertChanged', { name: displayName });
  return (
    <RevertFrame
      name={displayName}
      onClose={onClose}
      action={action}
      blocked={blocked ?? (inverse.act === 'nothing' ? text : undefined)}
    >
      <p>{text}</p>
    </RevertFrame>
  );
}

type RevertFrameProps = Pick<ActionDialogProps, 'action' | 'blocked' | 'children' | 'onClose'> & {
  readonly name: string;
};

function RevertFrame({ name, ...dialog }: RevertFrameProps) {
  const t = useTranslations('history');
  return (
    <ActionDialog
      {...dialog}
      width="wide"
      title={t('revertTitle', { name })}
      description={t('revertText')}
      confirm={t('revert')}
    />
  );
}
