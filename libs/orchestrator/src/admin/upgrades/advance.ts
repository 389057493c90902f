import {
  isSameVersion,
  type Upgrade,
  type UpgradeNode,
  type UpgradeOrder,
  type UpgradePackage,
  type UpgradeReport,
} from '@skep/model';

/** Maximum number of nodes that download their package from the leader concurrently. */
const CONCURRENT_FETCHES_MAX = 4;
const INSTALLER_RUNNING = 'an earlier installer is still running; wait for it to end, or stop it on the node';

export interface ObservedNode {
  readonly name: string;
  readonly isReady: boolean;
  /** The version that the node reports, including the manager's if it differs. */
  readonly version: string;
  /** Undefined on workers. */
  readonly manager: { readonly isLeader: boolean; readonly isHealthy: boolean } | undefined;
  /** The tasks that have been running stably on the node. */
  readonly taskIds: readonly string[];
  /** The node's latest report. Undefined until this leader receives one. */
  readonly report: (UpgradeReport & { readonly atMs: number }) | undefined;
}

export interface ObservedCluster {
  /** Returns undefined if the node was removed. */
  node(nodeId: string): ObservedNode | undefined;
  /** Names of the managers that are unreachable or lag behind the log. */
  readonly unhealthyManagers: readonly string[];
  /** Whether this manager can serve a package. */
  holds(digest: string): boolean;
  /** Describes a task's failure. Returns undefined if it is running or was shut down. */
  failureOf(taskId: string): string | undefined;
}

/**
 * Runs one reconcile pass and returns the upgrade's next state, or the same object if nothing changed. The result
 * depends only on the arguments, so any leader can continue the upgrade.
 */
export function advanceUpgrade(upgrade: Upgrade, cluster: ObservedCluster, nowMs: number): Upgrade {
  if (upgrade.state === 'done' || upgrade.state === 'cancelled') {
    return upgrade;
  }
  const pass = new UpgradePass(upgrade, cluster, nowMs);
  const existing = upgrade.nodes.filter(({ nodeId }) => cluster.node(nodeId) !== undefined);
  const checked = existing.map((node) => (node.failure === undefined ? pass.check(node) : node));
  const isStopped = upgrade.state === 'paused' || hasFailure(checked);
  const nodes = isStopped ? checked : pass.startNext(checked);
  const state = nodes.every(({ step }) => step === 'done')
    ? 'done'
    : isStopped || hasFailure(nodes)
      ? 'paused'
      : 'running';
  const isSame =
    state === upgrade.state &&
    nodes.length === upgrade.nodes.length &&
    nodes.every((node, index) => node === upgrade.nodes[index]);
  return isSame ? upgrade : { ...upgrade, state, nodes: [...nodes] };
}

/** Returns a node's current instruction. */
export function orderFor(upgrade: Upgrade | undefined, nodeId: string): UpgradeOrder {
  const node = upgrade?.nodes.find((each) => each.nodeId === nodeId);
  if (upgrade === undefined || node === undefined || node.step === 'done') {
    return { do: 'end' };
  }
  const target = packageOf(upgrade, node);
  if (upgrade.state === 'done' || upgrade.state === 'cancelled' || target === undefined) {
    return { do: 'end' };
  }
  if (node.failure === undefined && node.step === 'fetching') {
    return { do: 'fetch', package: target };
  }
  if (node.failure === undefined && node.step === 'installing') {
    return { do: 'install', package: target, run: upgrade.run, attempt: node.attempt };
  }
  return { do: 'wait' };
}

export function packageOf(upgrade: Upgrade, node: UpgradeNode): UpgradePackage | undefined {
  return upgrade.packages.find(({ digest }) => digest === node.package);
}

const hasFailure = (nodes: readonly UpgradeNode[]): boolean =>
  nodes.some(({ failure }) => failure !== undefined);
const isInProgress = ({ step, failure }: UpgradeNode): boolean =>
  failure === undefined && (step === 'installing' || step === 'watching');

/** Returns why an installer may still restart a node that already runs the target version, if one may. */
function installerProblem({ sinceMs }: UpgradeNode, { report }: ObservedNode): string | undefined {
  if (report === undefined || report.atMs < sinceMs) {
    return 'the node has not reported whether its installer has ended';
  }
  return report.installation?.isRunning === true ? INSTALLER_RUNNING : undefined;
}

/** One reconcile pass over an upgrade. */
class UpgradePass {
  readonly #upgrade: Upgrade;
  readonly #cluster: ObservedCluster;
  readonly #nowMs: number;

  constructor(upgrade: Upgrade, cluster: ObservedCluster, nowMs: number) {
    this.#upgrade = upgrade;
    this.#cluster = cluster;
    this.#nowMs = nowMs;
  }

  /** Checks whether a node has completed or failed its current step. */
  check(node: UpgradeNode): UpgradeNode {
    const observed = this.#cluster.node(node.nodeId);
    if (observed === undefined) {
      return node;
    }
    switch (node.step) {
      case 'fetching':
        return this.#checkFetch(node, observed);
      case 'installing':
        return this.#checkInstallation(node, observed);
      case 'watching':
        return this.#watch(node, observed);
      default:
        return node;
    }
  }

  /** Starts the next downloads or installations that are due. */
  startNext(nodes: readonly UpgradeNode[]): readonly UpgradeNode[] {
    const isPreparing = nodes.some(({ step }) => step === 'waiting' || step === 'fetching');
    const next = new Set(isPreparing ? this.#nextFetches(nodes) : this.#nextInstallations(nodes));
    return nodes.map((node) => {
      const observed = next.has(node) ? this.#cluster.node(node.nodeId) : undefined;
      if (observed === undefined) {
        return node;
      }
      if (!observed.isReady) {
        return { ...node, failure: 'the node is down' };
      }
      return isPreparing ? this.#beginFetch(node) : this.#beginInstallation(node, observed);
    });
  }

  #nextFetches(nodes: readonly UpgradeNode[]): readonly UpgradeNode[] {
    const free = CONCURRENT_FETCHES_MAX - nodes.filter(({ step }) => step === 'fetching').length;
    return nodes.filter(({ step }) => step === 'waiting').slice(0, Math.max(0, free));
  }

  /** A new leader may first have to copy the packages from other managers. */
  #beginFetch(node: UpgradeNode): UpgradeNode {
    if (this.#cluster.holds(node.package)) {
      return this.#enter(node, 'fetching');
    }
    return this.#isProgressing()
      ? node
      : {
          ...node,
          failure: 'no manager has the package for this node; start the upgrade again with the package files',
        };
  }

  /** Workers go first, then the followers one at a time, then the leader. */
  #nextInstallations(nodes: readonly UpgradeNode[]): readonly UpgradeNode[] {
    const managerOf = ({ nodeId }: UpgradeNode): ObservedNode['manager'] =>
      this.#cluster.node(nodeId)?.manager;
    const pending = nodes.filter(({ step }) => step === 'ready');
    // Retries go first: an installer that timed out may still run, and two restarting managers can cost the quorum.
    const retries = pending.filter(({ attempt }) => attempt > 0);
    const ready = retries.length > 0 ? retries : pending;
    const inProgress = nodes.filter(isInProgress);
    const workers = ready.filter((node) => managerOf(node) === undefined);
    if (inProgress.some((node) => managerOf(node) !== undefined)) {
      return [];
    }
    if (workers.length > 0) {
      return workers.slice(0, Math.max(0, this.#upgrade.parallel - inProgress.length));
    }
    const manager = ready.find((node) => managerOf(node)?.isLeader === false) ?? ready[0];
    return inProgress.length > 0 || manager === undefined ? [] : [manager];
  }

  #beginInstallation(node: UpgradeNode, observed: ObservedNode): UpgradeNode {
    const { unhealthyManagers } = this.#cluster;
    const others = unhealthyManagers.filter((name) => name !== observed.name);
    if (observed.manager !== undefined && others.length > 0) {
      // After a restart or an election, managers need a moment to reconnect.
      return this.#isProgressing()
        ? node
        : { ...node, failure: `waiting for manager ${others.join(', ')}, which is unreachable` };
    }
    return { ...this.#enter(node, 'installing'), attempt: node.attempt + 1, taskIds: [...observed.taskIds] };
  }

  #checkFetch(node: UpgradeNode, { isReady, report }: ObservedNode): UpgradeNode {
    if (report?.installation?.isRunning === true) {
      return this.#failAfterTimeout(node, INSTALLER_RUNNING);
    }
    if (report?.holds.includes(node.package) === true && report.atMs >= node.sinceMs) {
      return this.#enter(node, 'ready');
    }
    if (report?.problem?.digest === node.package && report.atMs >= node.sinceMs) {
      return { ...node, failure: report.problem.message };
    }
    if (!isReady) {
      return { ...node, failure: 'the node went down before it downloaded the package' };
    }
    const lastReportMs = Math.max(node.sinceMs, report?.atMs ?? 0);
    return this.#nowMs - lastReportMs < this.#upgrade.timeoutMs
      ? node
      : { ...node, failure: 'the node stopped reporting during the package download' };
  }

  #checkInstallation(node: UpgradeNode, observed: ObservedNode): UpgradeNode {
    const installation = this.#installationOf(node, observed);
    if (installation === undefined && observed.report?.installation?.isRunning === true) {
      return this.#failAfterTimeout(node, INSTALLER_RUNNING);
    }
    const exitCode = installation?.exitCode;
    if (installation !== undefined && exitCode !== undefined && exitCode !== 0) {
      return {
        ...node,
        failure: `the installer exited with code ${String(exitCode)}: ${installation.words}`.trimEnd(),
      };
    }
    const problem = this.#healthProblem(node, observed, exitCode === 0);
    if (problem === undefined) {
      return this.#enter(node, 'watching');
    }
    const output = installation?.words ?? '';
    return this.#failAfterTimeout(node, output === '' ? problem : `${problem}; installer output: ${output}`);
  }

  #installationOf(node: UpgradeNode, { report }: ObservedNode): UpgradeReport['installation'] {
    const last = report?.installation;
    return last?.run === this.#upgrade.run && last.attempt === node.attempt ? last : undefined;
  }

  /** Returns why a node is not healthy on its new version, if it is not. */
  #healthProblem(node: UpgradeNode, observed: ObservedNode, isInstalled = true): string | undefined {
    const target = packageOf(this.#upgrade, node)?.version ?? '';
    if (!observed.isReady) {
      return 'the node has been down since the installation';
    }
    if (!isInstalled) {
      return 'the installation timed out';
    }
    if (!isSameVersion(observed.version, target)) {
      return `the node runs ${observed.version} instead of ${target}`;
    }
    return observed.manager?.isHealthy === false ? 'the manager on this node is unreachable' : undefined;
  }

  #watch(node: UpgradeNode, observed: ObservedNode): UpgradeNode {
    const lost = (node.taskIds ?? []).flatMap((taskId) => this.#cluster.failureOf(taskId) ?? []);
    if (lost[0] !== undefined) {
      const more = lost.length === 1 ? '' : ` (and ${String(lost.length - 1)} more)`;
      return { ...node, failure: `a previously running task has stopped: ${lost[0]}${more}` };
    }
    const problem = this.#healthProblem(node, observed);
    if (problem !== undefined) {
      return this.#failAfterTimeout(node, problem);
    }
    if (this.#nowMs - node.sinceMs < this.#upgrade.monitorMs) {
      return node;
    }
    const unfinished = installerProblem(node, observed);
    if (unfinished !== undefined) {
      return this.#failAfterTimeout(node, unfinished, this.#upgrade.monitorMs);
    }
    const { taskIds: _done, ...rest } = node;
    return this.#enter(rest, 'done');
  }

  /** Whether any node has changed step within the timeout. */
  #isProgressing(): boolean {
    return this.#upgrade.nodes.some((node) => this.#isWithinTimeout(node));
  }

  #isWithinTimeout({ sinceMs }: UpgradeNode, extraMs = 0): boolean {
    return this.#nowMs - sinceMs < this.#upgrade.timeoutMs + extraMs;
  }

  #failAfterTimeout(node: UpgradeNode, failure: string, extraMs = 0): UpgradeNode {
    return this.#isWithinTimeout(node, extraMs) ? node : { ...node, failure };
  }

  #enter(node: UpgradeNode, step: UpgradeNode['step']): UpgradeNode {
    return { ...node, step, sinceMs: this.#nowMs };
  }
}
