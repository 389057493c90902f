import { DENIALS_MAX, type WireDenial, type WirePolicy } from '@skep/wire';

import type { Denials } from '../api/network-api.ts';
import type { DeniedFlow } from '../nft/parse-denials.ts';
import { dualStacksOf } from '../state/ipv6-overlays.ts';
import { serviceNameOf } from '../state/isolation.ts';
import type { ServiceDirectory } from '../state/service-directory.ts';
import type { ClusterTopology, LocalContainer } from '../state/state.ts';

/** A denial is reported until it has not recurred for this long, or the policy of its service changes. */
const RECENT_MS = 5 * 60_000;
/** A port scan of one service must not displace the denials of other services. */
const PER_SERVICE_MAX = 20;

interface Host {
  readonly containers: ReadonlyMap<string, LocalContainer>;
  readonly cluster: ClusterTopology | undefined;
  readonly directory: ServiceDirectory;
}

/** Turns the kernel's counters, which know only addresses and expire, into totals per task and recent denials per service. */
export class DenialCounter {
  #packets = new Map<string, number>();
  #rules: ReadonlyMap<string, string> = new Map();
  readonly #totals = new Map<string, number>();
  readonly #recent = new Map<string, { readonly denial: WireDenial; readonly atMs: number }>();

  update(flows: readonly DeniedFlow[], host: Host, nowMs: number): Denials {
    const { containers, cluster } = host;
    const byAddress = new Map(
      [...containers.values()].flatMap((container) =>
        container.attachments.flatMap(({ address, ipv6 }) =>
          [address, ipv6?.address].map((one) => [one, container] as const),
        ),
      ),
    );
    const isOutdated = this.#updateRules(cluster?.isolation?.policies ?? []);
    [...this.#recent]
      .filter(([, { denial }]) => isOutdated(denial.serviceId))
      .forEach(([key]) => this.#recent.delete(key));
    const increases = this.#increasesOf(flows);
    const nameOf = increases.length === 0 ? undefined : nameFinder(host);
    for (const { rule, source, destination, port, packets: count } of increases) {
      const { containerId, serviceId } = byAddress.get(rule === 'allow-from' ? destination : source) ?? {};
      if (containerId !== undefined && serviceId !== undefined) {
        const peer = rule === 'allow-from' ? (nameOf?.(source) ?? source) : destination;
        this.#totals.set(containerId, (this.#totals.get(containerId) ?? 0) + count);
        if (!isOutdated(serviceId)) {
          this.#note({ serviceId, rule, peer: peer.slice(0, 256), port, count }, nowMs);
        }
      }
    }
    this.#forget(containers, nowMs);
    return { totals: this.#totals, recent: [...this.#recent.values()].map(({ denial }) => denial) };
  }

  /** Returns the flows with their packets since the last update. */
  #increasesOf(flows: readonly DeniedFlow[]): DeniedFlow[] {
    const before = this.#packets;
    this.#packets = new Map();
    return flows.flatMap((flow) => {
      const { rule, source, destination, port, packets } = flow;
      const key = `${rule} ${source} ${destination} ${port}`;
      const last = before.get(key) ?? 0;
      this.#packets.set(key, packets);
      // A lower count belongs to a new element.
      return packets === last ? [] : { ...flow, packets: packets < last ? packets : packets - last };
    });
  }

  /** Returns whether the policy of a service has changed since the last update, so that its denials may no longer apply. */
  #updateRules(policies: readonly WirePolicy[]): (serviceId: string) => boolean {
    const before = this.#rules;
    const rules = new Map(policies.map((policy) => [policy.serviceId, JSON.stringify(policy)]));
    this.#rules = rules;
    return (serviceId) => before.has(serviceId) && before.get(serviceId) !== rules.get(serviceId);
  }

  #note(denial: WireDenial, atMs: number): void {
    const key = `${denial.serviceId} ${denial.rule} ${denial.peer} ${denial.port}`;
    const count = denial.count + (this.#recent.get(key)?.denial.count ?? 0);
    this.#recent.set(key, { denial: { ...denial, count }, atMs });
  }

  /** Keeps the most frequent denials. */
  #forget(containers: Host['containers'], nowMs: number): void {
    [...this.#totals.keys()].filter((id) => !containers.has(id)).forEach((id) => this.#totals.delete(id));
    const perService = new Map<string, number>();
    let kept = 0;
    for (const [key, { denial, atMs }] of [...this.#recent].sort(
      ([, a], [, b]) => b.denial.count - a.denial.count,
    )) {
      const ofService = perService.get(denial.serviceId) ?? 0;
      if (nowMs - atMs > RECENT_MS || ofService >= PER_SERVICE_MAX || kept >= DENIALS_MAX) {
        this.#recent.delete(key);
      } else {
        perService.set(denial.serviceId, ofService + 1);
        kept += 1;
      }
    }
  }
}

/** Returns a function that finds the service or container with an address of either family. */
function nameFinder({ cluster, directory }: Host): (address: string) => string | undefined {
  const mappings = [...dualStacksOf(cluster?.networks ?? []).values()];
  return (address) => {
    const [ipv4 = address] = mappings.flatMap(({ toIpv4 }) => toIpv4(address) ?? []);
    const endpoint = directory.endpointsBy.address.get(ipv4).at(-1);
    return endpoint && (endpoint.serviceId === '' ? endpoint.taskName : serviceNameOf(endpoint.taskName));
  };
}
