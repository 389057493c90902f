import { ownValue } from '@skep/kernel/json';
import type { NodeRow } from '../../live/rows.ts';

export interface ValueChange<T> {
  readonly id: string;
  readonly before: T;
  readonly after: T;
}

/** An applied change, with only the values that it affected. */
export type AppliedChange =
  | ({ readonly kind: 'scale' } & ValueChange<number>)
  | ({ readonly kind: 'availability' } & ValueChange<Availability>)
  | ({ readonly kind: 'labels' } & ValueChange<LabelChange>)
  | { readonly kind: 'rollout'; readonly id: string; readonly verb: 'pause' | 'resume' };

export type Availability = NodeRow['spec']['availability'];

/** Label values by key. `null` means that the label is absent. */
export type LabelChange = Readonly<Record<string, string | null>>;

export interface CurrentState {
  readonly services: readonly {
    readonly id: string;
    readonly spec: { readonly mode: { readonly type: string; readonly replicas?: number } };
    readonly updateStatus?: { readonly state: string } | undefined;
  }[];
  readonly nodes: readonly {
    readonly id: string;
    readonly spec: {
      readonly availability: Availability;
      readonly labels?: Readonly<Record<string, string>> | undefined;
    };
  }[];
}

/**
 * The operation that undoes a change. It is `nothing` if the object was removed or the same value was changed since.
 */
export type Inverse =
  | { readonly act: 'scale'; readonly id: string; readonly replicas: number }
  | { readonly act: 'availability'; readonly id: string; readonly availability: Availability }
  | { readonly act: 'labels'; readonly id: string; readonly labels: LabelChange }
  | { readonly act: 'rollout'; readonly id: string; readonly verb: 'pause' | 'resume' }
  | { readonly act: 'nothing'; readonly because: 'gone' | 'changed' };

const GONE = { act: 'nothing', because: 'gone' } as const;
const CHANGED = { act: 'nothing', because: 'changed' } as const;

/** Returns the inverse of a change. It reverts only values that have not been changed since. */
export function inverseOf(change: AppliedChange, { services, nodes }: CurrentState): Inverse {
  const { id } = change;
  const service = services.find((each) => each.id === id);
  const node = nodes.find((each) => each.id === id);
  switch (change.kind) {
    case 'scale':
      if (service === undefined) {
        return GONE;
      }
      return service.spec.mode.replicas === change.after
        ? { act: 'scale', id, replicas: change.before }
        : CHANGED;
    case 'rollout': {
      if (service === undefined) {
        return GONE;
      }
      const state = service.updateStatus?.state;
      const isPaused = state === 'paused' || state === 'rollback_paused';
      const isRunning = state === 'updating' || state === 'rollback_started';
      if (change.verb === 'pause') {
        return isPaused ? { act: 'rollout', id, verb: 'resume' } : CHANGED;
      }
      return isRunning ? { act: 'rollout', id, verb: 'pause' } : CHANGED;
    }
    case 'availability':
      if (node === undefined) {
        return GONE;
      }
      return node.spec.availability === change.after
        ? { act: 'availability', id, availability: change.before }
        : CHANGED;
    case 'labels':
      return node === undefined ? GONE : revertLabels(change, node.spec.labels ?? {});
  }
}

/** Reverts each label separately, and skips those that were changed since. */
function revertLabels(
  { id, before, after }: Extract<AppliedChange, { readonly kind: 'labels' }>,
  current: Readonly<Record<string, string>>,
): Inverse {
  const labels = Object.fromEntries(
    Object.entries(before).filter(
      ([key]) => (ownValue(current, key) ?? null) === (ownValue(after, key) ?? null),
    ),
  );
  return Object.keys(labels).length === 0 ? CHANGED : { act: 'labels', id, labels };
}
