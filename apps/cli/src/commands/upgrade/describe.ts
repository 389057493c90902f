import type { UpgradePlanView, UpgradeView } from '@skep/contract';
import { formatDurationMs } from '@skep/kernel';

type UpgradeNode = UpgradeView['nodes'][number];

/** Node names per line. */
const NAMES_MAX = 8;

const STEPS: Readonly<Record<UpgradeNode['step'], string>> = {
  waiting: 'pending',
  fetching: 'downloading',
  ready: 'downloaded',
  installing: 'installing',
  watching: 'monitoring',
  done: 'done',
};

/** The current step of a node, or `stopped` after a failure. */
export function stepOf({ step, failure }: Pick<UpgradeNode, 'step' | 'failure'>): string {
  return failure === undefined ? STEPS[step] : 'stopped';
}

const plural = (count: number, word: string): string => `${String(count)} ${word}${count === 1 ? '' : 's'}`;

function namesOf(nodes: readonly UpgradeNode[]): string {
  const names = nodes.slice(0, NAMES_MAX).map(({ name }) => name);
  const more = nodes.length - names.length;
  return `${names.join(', ')}${more === 0 ? '' : ` and ${String(more)} more`}`;
}

const versionsOf = (nodes: readonly UpgradeNode[]): string =>
  [...new Set(nodes.map(({ targetVersion }) => targetVersion))].join(', ');

/** Describes the remaining work. Printed once, at the start. */
export function describeStart({ nodes, parallel }: UpgradeView): string {
  const remaining = nodes.filter(({ step }) => step !== 'done');
  const rate = parallel === 1 ? 'one at a time' : `${String(parallel)} workers at a time`;
  return `Upgrading ${plural(remaining.length, 'node')} to ${versionsOf(remaining)}, ${rate}: ${namesOf(remaining)}`;
}

/** Describes the current step in one line. */
export function describeProgress({ nodes, monitorMs }: UpgradeView, nowMs: number): string {
  const isFetching = ({ step }: UpgradeNode): boolean => step === 'waiting' || step === 'fetching';
  const fetching = nodes.filter(isFetching);
  if (fetching.length > 0) {
    const downloaded = nodes.length - fetching.length;
    return `package downloaded on ${String(downloaded)} of ${plural(nodes.length, 'node')}, nothing installed yet; waiting for ${namesOf(fetching)}`;
  }
  const busy = nodes.filter(({ step }) => step === 'installing' || step === 'watching');
  return busy.length === 0
    ? 'waiting for all managers to be reachable'
    : busy.map((node) => describeNodeStep(node, { monitorMs, nowMs })).join(', ');
}

function describeNodeStep(
  { name, step, targetVersion, sinceMs }: UpgradeNode,
  { monitorMs, nowMs }: { readonly monitorMs: number; readonly nowMs: number },
): string {
  const elapsedMs = nowMs - sinceMs;
  const duration = (ms: number): string => formatDurationMs(Math.max(1_000, ms));
  return step === 'installing'
    ? `${name}: installing ${targetVersion} (${duration(elapsedMs)})`
    : `${name}: monitoring ${targetVersion} (${duration(monitorMs - elapsedMs)} left)`;
}

/** The last line of a successful upgrade. */
export const describeCompletion = ({ nodes }: UpgradeView): string =>
  `Upgrade complete: ${plural(nodes.length, 'node')} ${nodes.length === 1 ? 'runs' : 'run'} ${versionsOf(nodes)}`;

/** Returns a line for each node that has finished since the last poll. */
export function newlyDone(before: ReadonlySet<string>, { nodes }: UpgradeView): readonly string[] {
  const done = nodes.filter(({ step }) => step === 'done');
  return done
    .filter(({ nodeId }) => !before.has(nodeId))
    .map(({ name, targetVersion }, index) => {
      const count = done.length - done.filter(({ nodeId }) => !before.has(nodeId)).length + index + 1;
      return `${name}: upgraded to ${targetVersion} (${String(count)} of ${String(nodes.length)})`;
    });
}

/** Explains why an upgrade stopped and how to proceed. */
export function describeFailure({ nodes }: UpgradeView): string {
  const failed = nodes.filter(({ failure }) => failure !== undefined);
  const hasStarted = nodes.some(
    ({ step }) => step === 'installing' || step === 'watching' || step === 'done',
  );
  return [
    ...failed.map(({ name, failure = '' }) => `the upgrade stopped at ${name}: ${failure}`),
    hasStarted ? 'The other nodes keep running, with mixed versions.' : 'Nothing was changed on any node.',
    'After fixing the problem: swarm upgrade resume',
    ...(hasStarted ? ['To downgrade: swarm upgrade FILE, with the package of the previous version'] : []),
    'To keep the current versions: swarm upgrade cancel',
  ].join('\n');
}

/** Renders the output of `--dry-run`. */
export function renderPlan({ nodes, missing, blockers }: UpgradePlanView): string {
  const order = nodes.map((node, index) => {
    const next = node.package?.version;
    const change = next === undefined ? `${node.version} (unchanged)` : `${node.version} -> ${next}`;
    return `${String(index + 1).padStart(3)}. ${node.name}: ${change}`;
  });
  return [
    ...order,
    ...missing.map(({ name, reason }) => `  -  ${name}: not upgraded, ${reason}`),
    ...(missing.length === 0 ? [] : ['Use --skip-missing to upgrade without these nodes.']),
    ...blockers.map((reason) => `The upgrade cannot start: ${reason}`),
  ].join('\n');
}
