import type { PortConflicts } from '../api/network-api.ts';
import type { PlanInput } from '../state/plan-input.ts';
import { isPreempted } from '../state/preempted-ports.ts';
import type { LocalContainer } from '../state/state.ts';
import { HostPorts } from './host-ports.ts';
import { relayIpv6Ports } from './ipv6-ports.ts';
import { MeshPorts } from './mesh-ports.ts';
import { ReservedPorts, type ReservedPortsOptions } from './reserved-ports.ts';

/** Decides before each reconcile pass which published ports this host serves. */
export class PublishedPorts {
  readonly reserved: ReservedPorts;
  readonly host: HostPorts;
  readonly mesh: MeshPorts;
  onConflicts: ((conflicts: PortConflicts) => void) | undefined;
  #last: { readonly desired: PlanInput; readonly result: PlanInput } | undefined;

  constructor(options: ReservedPortsOptions, runPass: () => Promise<void>) {
    const reconcile = (): Promise<void> => {
      this.invalidate();
      return runPass();
    };
    // A failed pass logs its error and is retried.
    this.reserved = new ReservedPorts(options, () => void reconcile().catch(() => undefined));
    this.host = new HostPorts(this.reserved);
    this.mesh = new MeshPorts(this.host, reconcile);
  }

  /** Makes the next pass check the ports, even if its input is the same. */
  invalidate(): void {
    this.#last = undefined;
  }

  /** Binds the available ports, and returns the input without the others. The same input gives the same object. */
  apply(desired: PlanInput, meshPorts: () => ReadonlySet<string>): PlanInput {
    if (this.#last?.desired !== desired) {
      this.#last = { desired, result: this.#bind(desired, meshPorts()) };
    }
    return this.#last.result;
  }

  #bind(desired: PlanInput, meshPorts: ReadonlySet<string>): PlanInput {
    this.host.enforcePolicy();
    const heldPorts = this.mesh.reserve(meshPorts);
    const conflicts = { inUse: new Set<string>(), reserved: new Set<string>() };
    const report = (key: string, hostAddress: string): void => {
      const purpose = this.host.purposeOf(key, { hostAddresses: [hostAddress] });
      conflicts[purpose === undefined ? 'inUse' : 'reserved'].add(key);
    };
    [...heldPorts].filter((key) => !isPreempted(desired, key)).forEach((key) => report(key, '0.0.0.0'));
    const containers = desired.containers.map((container): LocalContainer => {
      const publications = container.publications.filter(({ protocol, hostPort, hostAddress }) => {
        const key = `${protocol}/${String(hostPort)}`;
        const isSuspended = this.host.isSuspended(key, hostAddress);
        if (isSuspended) {
          report(key, hostAddress);
        }
        return !isSuspended;
      });
      return publications.length === container.publications.length
        ? container
        : { ...container, publications };
    });
    this.onConflicts?.(conflicts);
    const input = { ...desired, containers, host: { ...desired.host, heldPorts } };
    return { ...input, host: { ...input.host, heldIpv6Ports: relayIpv6Ports(this.host, input, meshPorts) } };
  }

  async close(): Promise<void> {
    this.mesh.close();
    this.host.close();
    await this.reserved.close();
  }
}
