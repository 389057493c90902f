'use client';

import { useState, type ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import type { VolumePlacementView } from '@skep/contract';
import { isNodeLocal } from '@skep/model/volume-storage';

import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { useBlocked } from '../session/blocked.ts';
import {
  blockingContainers,
  isDataMissing,
  isForgettable,
  isNodeLost,
  otherCopies,
  type VolumeCopy,
} from './copies.ts';
import type { CopyActionKind } from './copy-dialogs.tsx';

const CopyDialog = lazyDialog(async () => (await import('./copy-dialogs.tsx')).CopyDialog);

export interface CopyAction {
  readonly key: CopyActionKind;
  readonly label: string;
  readonly tone: 'plain' | 'danger';
  readonly blocked: string | undefined;
  readonly onSelect: () => void;
}

interface CopyActions {
  readonly actionsOf: (copy: VolumeCopy) => readonly CopyAction[];
  /** The dialog of the selected action. */
  readonly dialog: ReactNode;
}

/** A restore follows the data. Started from a stale or unbound copy, it would overwrite the current one instead. */
function isRestoreTarget(
  { state, users, dataId }: VolumePlacementView,
  others: readonly VolumePlacementView[],
): boolean {
  const current = others.filter((other) => other.state !== 'stale');
  return (
    users.length > 0 ||
    !current.some((other) => state === 'stale' || (dataId !== undefined && other.dataId === dataId))
  );
}

function availableActions(
  copy: VolumeCopy,
  others: readonly VolumePlacementView[],
): readonly CopyActionKind[] {
  const { placement } = copy;
  const removal = isForgettable(copy) ? 'forget' : 'remove';
  if (placement === undefined || !isNodeLocal(placement)) {
    return [removal];
  }
  const isReachable = !isNodeLost(placement);
  const isStale = placement.state === 'stale';
  const hasProblem = placement.problem !== undefined;
  const isMissing = isDataMissing(placement);
  const isAlternative = others.some(
    ({ state }) => placement.state !== 'bound' || state === 'bound' || state === 'unavailable',
  );
  const offered: Partial<Record<CopyActionKind, boolean>> = {
    move: isReachable && !isStale && !hasProblem,
    use: isReachable && !isMissing && (isStale || isAlternative || hasProblem),
    restore: isRestoreTarget(placement, others),
    startEmpty: isReachable && isMissing,
    [removal]: true,
  };
  return (Object.keys(offered) as CopyActionKind[]).filter((verb) => offered[verb] === true);
}

/** Returns the actions for a copy and their dialog. `placements` must include all records of that name. */
export function useCopyActions(
  placements: readonly VolumePlacementView[],
  onDone: (verb: CopyActionKind, copy: VolumeCopy) => void,
): CopyActions {
  const t = useTranslations('storage');
  const v = useTranslations('volumes');
  const write = useBlocked('volume.write');
  const backup = useBlocked('cluster.backup');
  const [open, setOpen] = useState<{ readonly verb: CopyActionKind; readonly copy: VolumeCopy }>();
  const blockedReason = (verb: CopyActionKind, copy: VolumeCopy) => {
    if (copy.placement?.transferId !== undefined) {
      return t('inTransfer');
    }
    const count = blockingContainers(copy);
    return verb === 'remove' && count > 0 ? v('inUse', { count }) : undefined;
  };
  return {
    actionsOf: (copy) =>
      availableActions(copy, otherCopies(copy, placements)).map((verb) => ({
        key: verb,
        label: t(`verbs.${verb}`),
        tone: verb === 'remove' || verb === 'forget' ? 'danger' : 'plain',
        blocked: (verb === 'restore' ? backup : write) ?? blockedReason(verb, copy),
        onSelect: () => setOpen({ verb, copy }),
      })),
    dialog:
      open === undefined ? null : (
        <CopyDialog
          {...open}
          others={otherCopies(open.copy, placements)}
          onClose={() => setOpen(undefined)}
          onDone={() => onDone(open.verb, open.copy)}
        />
      ),
  };
}

export function CopyButtons({ actions }: { readonly actions: readonly CopyAction[] }) {
  return actions.map(({ key, label, tone, blocked, onSelect }) => (
    <Button key={key} tone={tone} blocked={blocked} onClick={onSelect}>
      {label}
    </Button>
  ));
}
