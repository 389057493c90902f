import { resolvesWithin } from '@skep/io/timers';
import { isDeepEqual } from '@skep/kernel';
import { CONSOLE_ROUTE_ID, isTerminalState } from '@skep/model';
import { ISOLATION_ID, PROXY_ASSIGNMENT_ID, type Assignments, type ProxyReport } from '@skep/wire';
import { isLocalAddress } from '../network/kernel/local-address.ts';

import { isEmptyChange, type ProxyAssignment, type ProxyChange } from '../proxy/plan/proxy-input.ts';
import { ProxyChanges } from './proxy-changes.ts';
import type { AssignmentState } from './state/assignment-state.ts';
import { effectiveEndpoints } from './state/effective-endpoints.ts';
import type { WorkerOptions } from './worker-options.ts';

type Options = Pick<WorkerOptions, 'proxy' | 'state' | 'identity'>;

/** A proxy that is stuck must not keep tasks from stopping. */
const APPLY_TIMEOUT_MS = 3000;

/** Passes the assignments on to the ingress proxy. They are not stored, so nothing is passed on before the first session. */
export class ProxyFollower {
  readonly #options: Options;
  #assignments: AssignmentState | undefined;
  /** Present while this node runs the proxy. */
  #changes: ProxyChanges | undefined;
  /** The managers at the last {@link refresh}. */
  #managers: ProxyAssignment['managers'] | undefined;
  #applied: Promise<void> | undefined;
  #unsubscribe: (() => void) | undefined;

  constructor(options: Options) {
    this.#options = options;
  }

  /** Sends the proxy's reports to the leader, until {@link disconnected}. */
  connected(send: (report: ProxyReport) => void): void {
    this.disconnected();
    this.#unsubscribe = this.#options.proxy?.onReport(send);
  }

  disconnected(): void {
    this.#unsubscribe?.();
  }

  /** Called after `update` was applied to `assignments`. */
  assigned(assignments: AssignmentState, { mode, changes }: Assignments): void {
    const hasProxy = assignments.proxy.size > 0;
    this.#assignments = assignments;
    if (mode === 'complete' || hasProxy !== (this.#changes !== undefined)) {
      this.#changes = hasProxy ? new ProxyChanges(assignments) : undefined;
      this.refresh();
    } else if (this.#changes !== undefined) {
      this.#pass(this.#changes.apply(changes));
    }
  }

  #pass(changed: ProxyChange | 'everything'): void {
    const { proxy } = this.#options;
    if (changed !== 'everything' && isEmptyChange(changed)) {
      return;
    }
    if (changed === 'everything' || proxy?.followChange === undefined) {
      this.refresh();
    } else {
      this.#applied = proxy.followChange(changed);
    }
  }

  /** Only the console's route leads to the managers. A leader search reports the same list many times per second. */
  managersChanged(): void {
    const hasConsole = this.#assignments?.routes.has(CONSOLE_ROUTE_ID) === true;
    if (hasConsole && !isDeepEqual(this.#managers, this.#options.state().managers)) {
      this.refresh();
    }
  }

  /** Plans everything again, such as after a change of the node's address. */
  refresh(): void {
    const { proxy, state, identity } = this.#options;
    const assignments = this.#assignments;
    if (assignments !== undefined) {
      this.#managers = state().managers;
      this.#applied = proxy?.follow(
        () => proxyAssignmentOf(assignments, state()),
        async () => (await identity()).caPem,
      );
    }
  }

  /** Resolves when the proxy has the latest assignments, or after a timeout. Undefined if there is no proxy. */
  applied(): Promise<unknown> | undefined {
    return this.#applied && resolvesWithin(this.#applied, APPLY_TIMEOUT_MS);
  }
}

function proxyAssignmentOf(
  assignments: AssignmentState,
  { nodeId, advertiseAddr, dataPathAddr = advertiseAddr, managers }: ReturnType<Options['state']>,
): ProxyAssignment | undefined {
  const settings = assignments.proxy.get(PROXY_ASSIGNMENT_ID);
  if (settings === undefined) {
    return undefined;
  }
  const ingress = [...assignments.networks.values()].find(({ isIngress }) => isIngress);
  const ports = [
    ...[...assignments.services.values()].flatMap(({ ingressPorts }) => ingressPorts),
    ...[...assignments.tasks.values()]
      .filter(({ status, desiredState }) => !isTerminalState(status.state) && !isTerminalState(desiredState))
      .flatMap(({ endpointPorts = [] }) => endpointPorts.filter(({ publishMode }) => publishMode === 'host')),
  ];
  return {
    settings,
    owners: [...assignments.routes.values()],
    users: new Map(assignments.users),
    certificates: [...assignments.certificates.values()],
    endpoints: effectiveEndpoints(assignments.endpoints).filter(({ networkId }) => networkId === ingress?.id),
    peers: [...assignments.peers.values()],
    managers,
    projects: assignments.isolation.get(ISOLATION_ID)?.projects,
    self: {
      nodeId,
      dataPathAddr,
      natAddresses: [advertiseAddr, dataPathAddr].filter((each) => !isLocalAddress(each)),
    },
    publishedPorts: new Set(
      ports.filter(({ protocol }) => protocol === 'tcp').map(({ publishedPort = 0 }) => publishedPort),
    ),
  };
}
