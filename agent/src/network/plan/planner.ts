import { isEncryptedNetwork } from '@skep/model/network-encryption';
import type { WireEndpoint } from '@skep/wire';

import { planUdpPorts } from '../conntrack/udp-ports.ts';
import { planTunnel } from '../encryption/tunnel-plan.ts';
import { udpReplyGuard } from '../nft/encryption-guard.ts';
import { planPolicy } from '../nft/plan-policy.ts';
import { endpointsOn, isEncryptedLink, type ActiveOverlay } from '../state/active-overlays.ts';
import { dualPortsOf } from '../state/dual-ports.ts';
import type { PlanInput } from '../state/plan-input.ts';
import type { DirectoryChanges } from '../state/service-directory.ts';
import { BackendPools } from './backend-pools.ts';
import { planContainer } from './container-part.ts';
import { planHost, planOverlay, planPeers } from './host-parts.ts';
import { staleParts, type StaleParts } from './invalidation.ts';
import { Part, PlanLedgers } from './part.ts';
import { contextOf, type PlanContext } from './plan-context.ts';
import type { NetworkPlan } from './plan.ts';
import { planEndpoint, planService } from './service-parts.ts';

/** A later kind overrules an earlier one. A container's route to its address thus replaces that of a remote endpoint. */
const KINDS = ['host', 'peers', 'overlay', 'endpoint', 'service', 'container'] as const;
type Kind = (typeof KINDS)[number];

/**
 * Computes the desired kernel state of this host's networks, incrementally and without I/O. The plan is the sum of parts:
 * a few for the host, and one for each network, container, service and endpoint. Only the parts that a change can affect
 * are planned again.
 */
export class NetworkPlanner {
  /** The number of parts that were planned so far. */
  plannedParts = 0;
  readonly #ledgers = new PlanLedgers();
  readonly #pools = new BackendPools();
  readonly #parts = new Map(KINDS.map((kind) => [kind, new Map<string, Part>()]));
  #last: { readonly input: PlanInput; readonly context: PlanContext; readonly plan: NetworkPlan } | undefined;
  /** The networks whose endpoints the policy tables name. */
  #policyNetworks = new Set<string>();

  /**
   * Returns the plan, whose ledgers are the same objects in every call. `input` must be another object if anything but
   * the endpoints or services in its directory has changed, and also if `directory.publishing` has.
   */
  plan(input: PlanInput): NetworkPlan {
    const last = this.#last;
    const context = last?.input === input ? last.context : contextOf(input, last?.context);
    const changes = input.directory.takeChanges();
    const isNew = context !== last?.context;
    const stale = staleParts(last?.context, context, changes);
    this.#planHost(context, stale, isNew);
    this.#planServices(context, stale);
    this.#planPolicy(context, changes, isNew);
    const plan = this.#summarize(context, isNew ? undefined : last.plan);
    this.#last = { input, context, plan };
    return plan;
  }

  #planHost(context: PlanContext, stale: StaleParts, isNew: boolean): void {
    if (isNew) {
      this.#replan('host', 'input', (part) => context.problems.forEach((text) => part.problem(text)));
    }
    if (stale.isHost) {
      this.#replan('host', 'tables', (part) => planHost(part, context));
    }
    if (stale.isPeers) {
      this.#replan('peers', '', (part) => planPeers(part, context));
    }
    for (const id of stale.overlays) {
      this.#replan('overlay', id, (part) =>
        context.overlays.get(id)?.forEach((overlay) => planOverlay(part, overlay, context)),
      );
    }
    for (const id of stale.containers) {
      const container = context.containers.get(id);
      this.#replan('container', id, (part) => container && planContainer(part, container, context));
    }
    if (isNew || isEncryptedNetwork(context.ingress?.network.driverOpts)) {
      this.#replan('host', 'udp replies', (part) =>
        part.chains(4, ...udpReplyGuard(context.input, context.ingress, context.peers.usable)),
      );
    }
  }

  #planServices(context: PlanContext, stale: StaleParts): void {
    const { endpoints, services } = context.input.directory;
    for (const id of stale.endpoints) {
      const endpoint = endpoints.get(id);
      this.#replan('endpoint', id, (part) => endpoint && planEndpoint(part, endpoint, context, this.#pools));
    }
    for (const id of new Set([...stale.services, ...this.#pools.settle()])) {
      const service = services.get(id);
      this.#replan('service', id, (part) => service && planService(part, service, context, this.#pools));
    }
  }

  #planPolicy({ input, overlays }: PlanContext, changes: DirectoryChanges, isNew: boolean): void {
    if (!isNew && ![...changes.networks].some((id) => this.#policyNetworks.has(id))) {
      return;
    }
    this.#policyNetworks = new Set();
    const endpointsOf = (overlay: ActiveOverlay): WireEndpoint[] => {
      this.#policyNetworks.add(overlay.network.id);
      const endpoints = input.directory.endpointsBy.network.get(overlay.network.id);
      return endpointsOn(overlay, endpoints).sort((a, b) => (a.id < b.id ? -1 : 1));
    };
    const policy = planPolicy(input, [...overlays.values()].flat(), endpointsOf);
    this.#replan('host', 'policy', (part) => {
      for (const table of ['inet', 'bridge'] as const) {
        if (policy?.[table] !== undefined) {
          part.table(table, policy[table]);
        }
      }
    });
  }

  /** `previous` is the last plan, if it had the same context. */
  #summarize(
    { input, overlays, peers, hasIpv6 }: PlanContext,
    previous: NetworkPlan | undefined,
  ): NetworkPlan {
    const { kernel, tables, flows, udpMesh, tunnel, problems } = this.#ledgers;
    const changed = [udpMesh, tunnel.hosting, tunnel.serving, problems].filter(
      (ledger) => ledger.takeChanges().size > 0,
    );
    if (previous !== undefined && changed.length === 0) {
      return previous;
    }
    const active = [...overlays.values()].flat();
    const nodes = { peers: peers.usable, hosting: tunnel.hosting.values, serving: tunnel.serving.values };
    const hasVxlan =
      [...peers.usable.values()].some((peer) => !isEncryptedLink(input.cluster, peer)) &&
      active.some(({ network }) => !isEncryptedNetwork(network.driverOpts));
    return {
      kernel,
      flows,
      nft: tables[4],
      nft6: hasIpv6 ? tables[6] : undefined,
      policy: input.cluster?.isolation && tables.inet,
      bridgeFilter: tables.bridge.chains.size > 0 ? tables.bridge : undefined,
      isCached: input.cluster?.isCached,
      udpPorts: planUdpPorts(input, active, udpMesh.values),
      dualPorts: previous?.dualPorts ?? dualPortsOf(input),
      tunnel: planTunnel(input, active, nodes),
      bridges: input.localNetworks.map(({ bridgeName }) => bridgeName),
      vxlanPort: hasVxlan ? input.cluster?.self.dataPathPort : undefined,
      problems: [...problems.values.keys()].sort(),
    };
  }

  #replan(kind: Kind, id: string, fill: (part: Part) => unknown): void {
    const parts = this.#parts.get(kind);
    const part = parts?.get(id) ?? new Part(this.#ledgers, KINDS.indexOf(kind), id);
    part.withdrawAll();
    fill(part);
    this.plannedParts += 1;
    if (part.isEmpty) {
      parts?.delete(id);
    } else {
      parts?.set(id, part);
    }
  }
}
