import {
  MANAGER_LEVEL,
  PREVIOUS_RELEASE,
  UPGRADE_LABEL,
  UpgradeMethod,
  isSameVersion,
  type Node,
  type Upgrade,
  type UpgradeNode,
  type UpgradePackage,
} from '@skep/model';
import coerce from 'semver/functions/coerce.js';
import satisfies from 'semver/functions/satisfies.js';

import { nameOfNode } from '../../core/tasks/node-name.ts';

export interface PlannedNode {
  readonly nodeId: string;
  readonly name: string;
  readonly version: string;
  /** Undefined if the node already has the target version. */
  readonly package: UpgradePackage | undefined;
}

export interface UpgradePlan {
  /** In upgrade order. */
  readonly nodes: readonly PlannedNode[];
  /** The nodes that cannot be upgraded, and why. */
  readonly missing: readonly { readonly nodeId: string; readonly name: string; readonly reason: string }[];
  /** Why the upgrade cannot start. Empty if it can. */
  readonly blockers: readonly string[];
}

/** Maps `uname -m` to the package architecture. */
const ARCHITECTURES: Readonly<Record<string, UpgradePackage['architecture']>> = {
  x86_64: 'amd64',
  aarch64: 'arm64',
};

export const versionOfNode = (node: Node): string => node.description?.engine.version ?? '';

function upgradeMethodOf(node: Node): UpgradeMethod | undefined {
  return UpgradeMethod.safeParse(node.description?.engine.labels?.[UPGRADE_LABEL]).data;
}

/** Assigns a package to each node, and orders the nodes: workers, followers, then the leader. */
export function planUpgrade(
  nodes: readonly Node[],
  packages: readonly UpgradePackage[],
  { isLocked }: { readonly isLocked: boolean },
): UpgradePlan {
  const rank = ({ manager }: Node): number => (manager === undefined ? 0 : manager.isLeader ? 2 : 1);
  const ordered = nodes.toSorted(
    (a, b) => rank(a) - rank(b) || (nameOfNode(a) < nameOfNode(b) ? -1 : 1) || (a.id < b.id ? -1 : 1),
  );
  const planned: PlannedNode[] = [];
  const missing: UpgradePlan['missing'][number][] = [];
  for (const node of ordered) {
    const [nodeId, name, version] = [node.id, nameOfNode(node), versionOfNode(node)];
    const found = packageFor(node, packages);
    if (typeof found === 'string') {
      missing.push({ nodeId, name, reason: found });
    } else {
      const isUpToDate = isSameVersion(found.version, version);
      planned.push({ nodeId, name, version, package: isUpToDate ? undefined : found });
    }
  }
  return { nodes: planned, missing, blockers: blockersOf(ordered, planned, isLocked) };
}

/** Returns the package for a node, or a message that explains why there is none. */
function packageFor(node: Node, packages: readonly UpgradePackage[]): UpgradePackage | string {
  if (node.status.state !== 'ready') {
    return 'the node is down';
  }
  const method = upgradeMethodOf(node);
  if (method === undefined) {
    return 'cannot be upgraded remotely: Skep was not installed from a .deb or tarball; install the package on the host';
  }
  const machine = node.description?.platform.architecture ?? '';
  const architecture = ARCHITECTURES[machine] ?? machine;
  const found = packages.find(
    (each) => each.architecture === architecture && (method === 'command' || each.kind === method),
  );
  const required = { deb: 'a .deb', tar: 'a tarball', command: 'a package' }[method];
  return found ?? `requires ${required} for ${architecture}`;
}

function blockersOf(
  nodes: readonly Node[],
  planned: readonly PlannedNode[],
  isLocked: boolean,
): readonly string[] {
  const ids = new Set(planned.flatMap((each) => (each.package === undefined ? [] : each.nodeId)));
  const managers = nodes.filter(({ manager }) => manager !== undefined);
  const affected = managers.filter(({ id }) => ids.has(id));
  const unreachable = managers.filter(({ manager }) => manager?.reachability !== 'reachable').map(nameOfNode);
  return [
    ...(ids.size === 0 ? ['no node would change its version'] : []),
    ...downgradeBlockers(managers, planned),
    ...(affected.length > 0 && unreachable.length > 0
      ? [
          `manager ${unreachable.join(', ')} is unreachable; bring it back online or demote it before upgrading managers`,
        ]
      : []),
    ...(affected.length > 0 && isLocked
      ? [
          'autolock is enabled, so each restarted manager would wait for the unlock key; disable it during the upgrade with "swarm update --autolock=false"',
        ]
      : []),
  ];
}

/** A manager can return to the previous release until the state is migrated, and a worker at any time. */
function downgradeBlockers(managers: readonly Node[], planned: readonly PlannedNode[]): string[] {
  const installs = (range: string, { package: target }: PlannedNode): boolean =>
    target !== undefined && satisfies(coerce(target.version) ?? '', range);
  if (planned.some((node) => installs(`<${PREVIOUS_RELEASE}`, node))) {
    return [`this version cannot run in one cluster with versions before ${PREVIOUS_RELEASE}`];
  }
  const isMigrated = managers.every(({ manager }) => manager?.level === MANAGER_LEVEL);
  const isUndone = planned.some(
    (node) => managers.some(({ id }) => id === node.nodeId) && installs(`~${PREVIOUS_RELEASE}`, node),
  );
  return isMigrated && isUndone
    ? [
        `the cluster state was migrated, so managers of ${PREVIOUS_RELEASE} cannot read it; to go back, restore the copy that the event cluster.migrated names`,
      ]
    : [];
}

export function initialNodes({ nodes }: UpgradePlan, nowMs: number): Upgrade['nodes'] {
  return nodes.flatMap((node) =>
    node.package === undefined
      ? []
      : [
          {
            nodeId: node.nodeId,
            package: node.package.digest,
            step: 'waiting' as const,
            sinceMs: nowMs,
            attempt: 0,
          },
        ],
  );
}

/**
 * Returns the nodes that have the target version, but on which the previous upgrade may have left an installer running.
 * It could restart them or change their version, so the new upgrade monitors them first.
 */
export function carriedOverNodes(
  previous: Upgrade | undefined,
  nodes: readonly Node[],
  packages: readonly UpgradePackage[],
  nowMs: number,
): Upgrade['nodes'] {
  const unfinished = new Set(previous?.nodes.filter(mayRunInstaller).map(({ nodeId }) => nodeId));
  return nodes
    .filter(({ id }) => unfinished.has(id))
    .flatMap((node): UpgradeNode[] => {
      const found = packageFor(node, packages);
      return typeof found !== 'string' && isSameVersion(found.version, versionOfNode(node))
        ? [{ nodeId: node.id, package: found.digest, step: 'watching', sinceMs: nowMs, attempt: 0 }]
        : [];
    });
}

/** In `fetching` and `watching`, a node may be waiting for the installer of an even earlier upgrade. */
const mayRunInstaller = ({ step, attempt }: UpgradeNode): boolean =>
  step !== 'done' && (attempt > 0 || step === 'fetching' || step === 'watching');
