import type { TaskContainer } from '../integration/cluster-view.ts';
import type { Kind, Step } from './plan.ts';

/** The result of one request. Without an error, the shop has acknowledged the order. */
export interface OrderResult {
  readonly order: number;
  readonly sentMs: number;
  readonly error?: string;
}

/** The state of a settled cluster. */
export interface Snapshot {
  readonly containers: readonly TaskContainer[];
  readonly tasks: readonly string[];
  readonly storedOrders: readonly number[];
  /** The requests that ended between the previous snapshot and the reading of `storedOrders`. */
  readonly results: readonly OrderResult[];
}

export interface Verdict {
  readonly requests: number;
  readonly failures: readonly OrderResult[];
  readonly lostRows: number;
  readonly needlessRestarts: number;
  /** Each one fails the run. */
  readonly violations: readonly string[];
}

/** These steps affect only the control plane, so they must not create a task. */
const CONTROL_PLANE_ONLY: readonly Kind[] = ['cut-control', 'kill-manager', 'transfer-leadership'];
const WITHOUT_FAILED_REQUESTS: readonly Kind[] = [
  ...CONTROL_PLANE_ONLY,
  'release',
  'broken-release',
  'scale',
];

/** Returns the stopped containers that the step itself accounts for. */
function justifiedStops(
  step: Step,
  before: readonly TaskContainer[],
  stopped: readonly TaskContainer[],
): readonly TaskContainer[] {
  const isWeb = ({ service }: TaskContainer): boolean => service === 'shop_web';
  switch (step.kind) {
    case 'release':
      return stopped.filter(({ service }) => ['shop_web', 'shop_worker'].includes(service));
    case 'scale':
      return stopped.filter(isWeb).slice(0, Math.max(0, before.filter(isWeb).length - (step.replicas ?? 0)));
    case 'drain':
    case 'crash':
      return stopped.filter(({ host }) => step.hosts.includes(host));
    case 'kill-container':
      return stopped.filter(({ service }) => service === step.service).slice(0, 1);
    case 'broken-release':
    case 'transfer-leadership':
    case 'partition':
    case 'cut-control':
    case 'pause':
    case 'kill-agent':
    case 'kill-manager':
      return [];
  }
}

/** Compares the snapshots around a step. */
export function judge(step: Step, before: Snapshot, after: Snapshot): Verdict {
  const failures = after.results.filter(({ error }) => error !== undefined);
  const acknowledged = after.results.filter(({ error }) => error === undefined).map(({ order }) => order);
  const stored = new Set(after.storedOrders);
  const lost = [...new Set([...before.storedOrders, ...acknowledged])].filter((order) => !stored.has(order));
  const stopped = before.containers.filter(({ id }) => !after.containers.some((other) => other.id === id));
  const justified = justifiedStops(step, before.containers, stopped);
  const needless = stopped.filter((container) => !justified.includes(container));
  const created = after.tasks.filter((id) => !before.tasks.includes(id));

  const violations = needless.map(
    ({ service, id, host }) => `needless restart: ${service} (${id}) on ${host}`,
  );
  if (lost.length > 0) {
    violations.push(`lost rows: ${String(lost.length)}, such as order ${String(lost[0])}`);
  }
  if (acknowledged.length === 0) {
    violations.push('no request succeeded');
  }
  if (failures.length > 0 && WITHOUT_FAILED_REQUESTS.includes(step.kind)) {
    violations.push(`failed requests: ${String(failures.length)}, with a budget of 0`);
  }
  if (created.length > 0 && CONTROL_PLANE_ONLY.includes(step.kind)) {
    violations.push(`needless tasks: ${created.join(', ')}`);
  }
  return {
    requests: after.results.length,
    failures,
    lostRows: lost.length,
    needlessRestarts: needless.length,
    violations,
  };
}
