// The automatic updates and failovers that a restored stack does not get.
import {
  AT_MOST_ONCE_LABEL,
  FILE_DIGEST_LABEL,
  IMAGE_WATCH_LABEL,
  type Labels,
  type ServiceSpec,
  type StackDefinition,
} from '@skep/model';
import { settingValue } from '@skep/model/settings';
import { FAILOVER_LABEL, hasAutomaticFailover } from '@skep/model/task-lease';
import type { ReadTx } from '@skep/store';

import { LEASE_MANAGERS_MIN, managerCount } from '../../core/failover/leases.ts';
import type { Omission } from './saved-stack.ts';

interface DroppedLabel {
  readonly label: string;
  readonly reason: string;
  readonly replacement?: Labels;
}

/** It would deploy a newer image at once. */
const IMAGE_WATCH: DroppedLabel = {
  label: IMAGE_WATCH_LABEL,
  reason: 'the image watch is off until the next deploy',
  replacement: { [IMAGE_WATCH_LABEL]: 'off' },
};

/** After a disaster, the data must not wait for more managers. The service still never runs twice. */
const FAILOVER: DroppedLabel = {
  label: FAILOVER_LABEL,
  reason: `automatic failover requires ${String(LEASE_MANAGERS_MIN)} managers, so the service gets ${AT_MOST_ONCE_LABEL} until the next deploy`,
  replacement: { [AT_MOST_ONCE_LABEL]: 'true' },
};

function droppedLabels(tx: ReadTx, spec: ServiceSpec): DroppedLabel[] {
  const isNewLease =
    hasAutomaticFailover(spec) && !hasAutomaticFailover(tx.byName('service', spec.name)?.spec ?? {});
  return [
    ...(settingValue(spec.labels, IMAGE_WATCH_LABEL) === undefined ? [] : [IMAGE_WATCH]),
    ...(isNewLease && managerCount(tx) < LEASE_MANAGERS_MIN ? [FAILOVER] : []),
  ];
}

/** Without the file digest, the next deploy sets the labels again. */
export function withoutAutomation(tx: ReadTx, spec: ServiceSpec): ServiceSpec {
  const dropped = droppedLabels(tx, spec);
  const keys = [FILE_DIGEST_LABEL, ...dropped.map(({ label }) => label)];
  const labels = [
    ...Object.entries(spec.labels ?? {}).filter(([key]) => !keys.includes(key)),
    ...dropped.flatMap(({ replacement = {} }) => Object.entries(replacement)),
  ];
  return dropped.length === 0 ? spec : { ...spec, labels: Object.fromEntries(labels) };
}

export function omittedAutomation(
  tx: ReadTx,
  {
    stack,
    as = stack,
    saved,
  }: { readonly stack: string; readonly as?: string | undefined; readonly saved: ReadTx },
  { services }: StackDefinition,
): Omission[] {
  const current = tx.byName('stack', as)?.git;
  const git = current ?? saved.byName('stack', stack)?.git;
  const gitReason =
    current === undefined
      ? 'Git sync would replace the restored revision'
      : `Git sync pauses until the next deploy or "swarm stack git --sync ${as}"`;
  const labels = services.flatMap(({ spec }) =>
    droppedLabels(tx, spec).map(({ label, reason }): Omission => ({
      kind: 'label',
      name: `${label} of ${spec.name}`,
      reason,
    })),
  );
  return git === undefined ? labels : [{ kind: 'git', name: git.address, reason: gitReason }, ...labels];
}
