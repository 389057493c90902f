import { SwarmError } from '@skep/kernel';
import { isSameVersion, type Upgrade, type UpgradeNode, type UpgradePackage } from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import type { ControlEnv } from '../../core/commands/env.ts';
import { packageOf } from './advance.ts';
import { carriedOverNodes, initialNodes, planUpgrade, versionOfNode, type UpgradePlan } from './plan.ts';

export interface UpgradeInput extends Pick<Upgrade, 'parallel' | 'monitorMs' | 'timeoutMs'> {
  readonly packages: readonly UpgradePackage[];
  /** Skips the nodes that cannot be upgraded, instead of failing. */
  readonly skipMissing: boolean;
}

/** Returns the latest upgrade in any state, or undefined if there was none. */
export function latestUpgrade(tx: ReadTx): Upgrade | undefined {
  return tx
    .list('upgrade')
    .toSorted((a, b) => b.decisions - a.decisions || b.version - a.version || (a.id < b.id ? 1 : -1))[0];
}

/** Whether a node is installing another version, during which its agent and manager restart. */
export function isInstalling(tx: ReadTx, nodeId: string): boolean {
  const upgrade = latestUpgrade(tx);
  return (
    upgrade?.state === 'running' &&
    upgrade.nodes.some((node) => node.nodeId === nodeId && node.step === 'installing')
  );
}

export function planClusterUpgrade(tx: ReadTx, packages: readonly UpgradePackage[]): UpgradePlan {
  return planUpgrade(tx.list('node'), packages, { isLocked: tx.cluster()?.spec.autoLockManagers ?? false });
}

/**
 * Starts an upgrade. It replaces a paused one, which is how a failed upgrade is rolled back.
 * @throws SwarmError `failed_precondition` that names the blocker.
 */
export function beginUpgrade(tx: WriteTx, input: UpgradeInput, env: ControlEnv): Upgrade {
  const previous = latestUpgrade(tx);
  if (previous?.state === 'running') {
    throw new SwarmError(
      'failed_precondition',
      'an upgrade is already in progress; check it with "swarm upgrade status", or cancel it with "swarm upgrade cancel"',
    );
  }
  const plan = planClusterUpgrade(tx, input.packages);
  const [blocker] = plan.blockers;
  if (plan.missing.length > 0 && !input.skipMissing) {
    const nodes = plan.missing.map(({ name, reason }) => `${name}: ${reason}`).join('\n');
    throw new SwarmError(
      'failed_precondition',
      `these nodes cannot be upgraded; use --skip-missing to skip them:\n${nodes}`,
    );
  }
  if (blocker !== undefined) {
    throw new SwarmError('failed_precondition', blocker);
  }
  const { packages, parallel, monitorMs, timeoutMs } = input;
  const nodes = [
    ...carriedOverNodes(previous, tx.list('node'), packages, tx.nowMs),
    ...initialNodes(plan, tx.nowMs),
  ];
  const run = env.newId();
  return replaceUpgrade(
    tx,
    {
      run,
      decisions: (previous?.decisions ?? 0) + 1,
      state: 'running',
      startedAtMs: tx.nowMs,
      packages: packages.filter(({ digest }) => nodes.some((node) => node.package === digest)),
      parallel,
      monitorMs,
      timeoutMs,
      nodes,
      leftOut: plan.missing.map(({ nodeId, reason }) => ({ nodeId, reason })),
    },
    env,
  );
}

/** Resumes a paused upgrade and retries the failed nodes. @throws SwarmError `failed_precondition`. */
export function resumeUpgrade(tx: WriteTx, env: ControlEnv): Upgrade {
  const upgrade = latestUpgrade(tx);
  if (upgrade?.state !== 'paused') {
    throw new SwarmError('failed_precondition', 'there is no stopped upgrade to resume');
  }
  const nodes = upgrade.nodes.map((node) =>
    node.failure === undefined ? node : resetForRetry(tx, upgrade, node),
  );
  const decisions = upgrade.decisions + 1;
  return replaceUpgrade(tx, { ...upgrade, state: 'running', nodes, decisions }, env);
}

/** Cancels an upgrade. Every node keeps the version that it has. @throws SwarmError `failed_precondition`. */
export function cancelUpgrade(tx: WriteTx, env: ControlEnv): Upgrade {
  const upgrade = latestUpgrade(tx);
  if (upgrade === undefined || upgrade.state === 'done' || upgrade.state === 'cancelled') {
    throw new SwarmError('failed_precondition', 'there is no upgrade in progress to cancel');
  }
  const decisions = upgrade.decisions + 1;
  return replaceUpgrade(tx, { ...upgrade, state: 'cancelled', decisions }, env);
}

/** Replaces the latest upgrade unconditionally. Of concurrent writes, `latestUpgrade` picks the one with more decisions. */
export function replaceUpgrade(
  tx: WriteTx,
  upgrade: Omit<Upgrade, 'id' | 'version' | 'createdAtMs' | 'updatedAtMs'>,
  env: ControlEnv,
): Upgrade {
  for (const { id } of tx.list('upgrade')) {
    tx.remove('upgrade', id);
  }
  return tx.create('upgrade', { ...upgrade, id: env.newId() });
}

function resetForRetry(
  tx: WriteTx,
  upgrade: Upgrade,
  { failure: _failure, ...node }: UpgradeNode,
): UpgradeNode {
  const stored = tx.get('node', node.nodeId);
  const targetVersion = packageOf(upgrade, node)?.version ?? '';
  const isUpgraded = stored !== undefined && isSameVersion(versionOfNode(stored), targetVersion);
  const { taskIds: _taskIds, ...rest } = node;
  // A node that was carried over from the previous upgrade has not downloaded its package.
  const isCarriedOver = node.step === 'watching' && node.attempt === 0;
  if (node.step === 'waiting' || node.step === 'fetching' || (isCarriedOver && !isUpgraded)) {
    return { ...rest, step: 'waiting', sinceMs: tx.nowMs };
  }
  // An operator may have fixed the node manually.
  return { ...rest, step: isUpgraded ? 'watching' : 'ready', sinceMs: tx.nowMs };
}
