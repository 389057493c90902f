import type { UpgradeView } from '@skep/contract';
import { nodeState, type Family, type Glyph, type ViewState } from '@skep/reasons';

import { isReporting, nodeName, type NodeRow } from '../../live/rows.ts';

type UpgradeNode = UpgradeView['nodes'][number];

const STEPS: Readonly<Record<UpgradeNode['step'], { readonly family: Family; readonly glyph: Glyph }>> = {
  waiting: { family: 'wait', glyph: 'pending' },
  fetching: { family: 'go', glyph: 'preparing' },
  ready: { family: 'wait', glyph: 'assigned' },
  installing: { family: 'go', glyph: 'starting' },
  watching: { family: 'go', glyph: 'updating' },
  done: { family: 'ok', glyph: 'complete' },
};

export function stepState({ step, failure }: Pick<UpgradeNode, 'step' | 'failure'>): ViewState {
  return failure === undefined
    ? { ...STEPS[step], label: `upgrade.${step}` }
    : { family: 'bad', glyph: 'failed', label: 'upgrade.failed' };
}

export function upgradeState(
  state: UpgradeView['state'],
  progress: { readonly done: number; readonly total: number },
): ViewState {
  return state === 'paused'
    ? { family: 'bad', glyph: 'failed', label: 'upgrade.failed' }
    : { family: 'go', glyph: 'updating', label: 'upgrade.running', params: progress };
}

export function isUpgradeActive(upgrade: UpgradeView | undefined): upgrade is UpgradeView {
  return upgrade?.state === 'running' || upgrade?.state === 'paused';
}

export interface NodeUpgradeRow {
  readonly id: string;
  readonly name: string;
  readonly node: NodeRow | undefined;
  readonly version: string;
  /** The target version, if it differs. */
  readonly targetVersion: string | undefined;
  readonly state: ViewState;
  readonly sinceMs: number | undefined;
  /** Why the upgrade skips the node. */
  readonly reason: string | undefined;
}

function versionOf(node: NodeRow | undefined): string {
  return node?.description?.engine.version ?? '';
}

/** Returns every node with its version. Nodes of an active upgrade come first, in upgrade order, with their steps. */
export function nodeUpgradeRows(
  nodes: readonly NodeRow[],
  upgrade: UpgradeView | undefined,
): readonly NodeUpgradeRow[] {
  const active = isUpgradeActive(upgrade) ? upgrade : undefined;
  const byId = new Map(nodes.map((node) => [node.id, node]));
  const busy = (active?.nodes ?? []).map((each): NodeUpgradeRow => {
    const node = byId.get(each.nodeId);
    const version = versionOf(node) || each.version;
    return {
      id: each.nodeId,
      name: each.name,
      node,
      version,
      targetVersion: each.targetVersion === version ? undefined : each.targetVersion,
      state: stepState(each),
      sinceMs: each.sinceMs,
      reason: undefined,
    };
  });
  const isBusy = new Set(busy.map(({ id }) => id));
  const skipped = new Map((active?.skipped ?? []).map((each) => [each.nodeId, each.reason]));
  const others = nodes
    .filter(({ id }) => !isBusy.has(id))
    .map((node): NodeUpgradeRow => ({
      id: node.id,
      name: nodeName(node),
      node,
      version: versionOf(node),
      targetVersion: undefined,
      state: skipped.has(node.id)
        ? { family: 'off', glyph: 'stopped', label: 'upgrade.skipped' }
        : nodeState(node),
      sinceMs: undefined,
      reason: skipped.get(node.id),
    }));
  return [...busy, ...others.toSorted((a, b) => a.name.localeCompare(b.name, undefined, { numeric: true }))];
}

/** Counts the reporting nodes per version, most common first. */
export function versionsOf(nodes: readonly NodeRow[]): readonly {
  readonly version: string;
  readonly count: number;
}[] {
  const counts = Map.groupBy(nodes.filter(isReporting), versionOf);
  return [...counts]
    .filter(([version]) => version !== '')
    .map(([version, { length }]) => ({ version, count: length }))
    .toSorted((a, b) => b.count - a.count || (a.version < b.version ? 1 : -1));
}
