import { Mutex } from '@skep/io/concurrency';
import { sleep } from '@skep/io/timers';
import { SwarmError, errorMessage, isSwarmError, type Timers } from '@skep/kernel';
import { METADATA_ADDRESSES } from '@skep/model/cloud-metadata';
import {
  ATTACHED_CONTAINERS_MAX,
  type WireAttachmentResult,
  type RpcClient,
  type WireContainer,
} from '@skep/wire';
import type { Logger } from 'pino';
import { z } from 'zod';

import type { ContainerApi } from '../../engine/api/container-api.ts';
import type { EventApi } from '../../engine/api/engine-api.ts';
import type {
  LiveNetwork,
  NetworkAttachment,
  NetworkProvider,
  NetworkRequest,
  PreparedNetwork,
} from '../../engine/api/network-provider.ts';
import { TASK_ID_LABEL } from '../../engine/api/task-label.ts';
import type { NetworkApi, NetworkDetails } from '../api/network-api.ts';
import { clusterView, findByReference } from '../host/network-views.ts';
import { StateFile } from '../state/state-file.ts';
import {
  buildReport,
  missingLeases,
  findLease,
  leasesFromResponse,
  type AddressLease,
  type AttachedContainerInfo,
  type AttachRequest,
} from './address-leases.ts';

/** Debounce, so that a container restart causes no report. */
const REPORT_DELAY_MS = 1_000;
/** For urgent changes: peers must resolve a new container's name, and a removal may precede that of the network. */
const URGENT_REPORT_DELAY_MS = 50;
const RETRY_MS = 15_000;
/** Not every change to a stopped container emits an event. */
const RESYNC_MS = 30_000;
/** The managers send a network right after they allocate an address on it. */
const NETWORK_WAIT_MS = 15_000;
const NETWORK_POLL_MS = 20;

const LeasesFile = z.strictObject({
  v: z.literal(1),
  places: z.array(
    z.strictObject({
      containerId: z.string(),
      networkId: z.string(),
      networkName: z.string(),
      reference: z.string(),
      address: z.string(),
    }),
  ),
});

type Containers = Pick<ContainerApi, 'list' | 'inspect'>;
type Events = Pick<EventApi, 'subscribe'>;

export interface ClusterAttachmentsOptions {
  /** Sets up the networks once the addresses are allocated. */
  readonly provider: NetworkProvider;
  readonly networks: Pick<NetworkApi, 'listNetworks'>;
  readonly stateDir: string;
  readonly timers: Timers;
  readonly log: Logger;
}

/**
 * Network provider that leases overlay addresses from the managers for standalone containers. A container keeps its
 * lease until it is disconnected or removed, so it can restart without a manager. Each report lists all such containers
 * on this host, and the managers free the addresses that it omits.
 */
export class ClusterAttachments implements NetworkProvider {
  readonly #options: ClusterAttachmentsOptions;
  readonly #file: StateFile<z.infer<typeof LeasesFile>>;
  #leases: readonly AddressLease[] = [];
  /** Whether the managers may hold leases for this host. */
  #isUsed = false;
  #lastReport: string | undefined;
  #cluster: { readonly client: RpcClient; readonly nodeId: () => string } | undefined;
  #containers: Containers | undefined;
  /** Connects in progress. The engine records an attachment only after it has succeeded. */
  readonly #joining = new Set<AttachRequest>();
  /** IDs of the containers that are running or starting. */
  readonly #up = new Set<string>();
  /** Serializes the reports to the managers, because each one replaces the previous list. */
  readonly #mutex = new Mutex();
  /** Report timers by delay, so that a long delay does not postpone a short one. */
  readonly #reportTimers = new Map<number, () => void>();
  #isClosed = false;

  constructor(options: ClusterAttachmentsOptions) {
    this.#options = options;
    this.#file = new StateFile(options.stateDir, 'attachments.json', LeasesFile);
    try {
      const file = this.#file.read();
      this.#leases = file?.places ?? [];
      this.#isUsed = file !== undefined;
    } catch (err) {
      // The managers hold every lease, and a container requests its own again at its next start.
      this.#isUsed = true;
      options.log.warn({ err }, 'failed to read the saved overlay network attachments');
    }
  }

  /** Starts to follow the engine's containers. Call once the engine is open. */
  serve({ containers, events }: { readonly containers: Containers; readonly events: Events }): void {
    this.#containers = containers;
    events.subscribe(({ kind, action }) => {
      if (kind === 'container' && (action === 'destroy' || action === 'rename')) {
        this.scheduleReport(URGENT_REPORT_DELAY_MS);
      }
    });
  }

  /** Sets the client for the managers. The cluster may differ from the previous one. */
  joined(client: RpcClient, nodeId: () => string): void {
    this.#cluster = { client, nodeId };
    this.forceReport();
  }

  /** False once the node has left the cluster: reading its ID then throws. */
  #isMember(): boolean {
    try {
      return (this.#cluster?.nodeId() ?? '') !== '';
    } catch {
      return false;
    }
  }

  /** Forces a report. A new leader may lack the last one, for example after a restore. */
  forceReport(): void {
    this.#lastReport = undefined;
    this.scheduleReport();
  }

  /** Schedules a report after containers were added, removed or renamed. */
  scheduleReport(delayMs = REPORT_DELAY_MS): void {
    if (!this.#isUsed || this.#isClosed || this.#reportTimers.has(delayMs)) {
      return;
    }
    const report = async (): Promise<void> => {
      try {
        await this.#mutex.run(() => this.#report());
        if (this.#leases.length > 0) {
          this.scheduleReport(RESYNC_MS);
        }
      } catch (error) {
        this.#options.log.debug(
          { err: errorMessage(error) },
          'failed to report attached containers to the managers',
        );
        this.scheduleReport(RETRY_MS);
      }
    };
    const cancel = this.#options.timers.after(delayMs, () => {
      this.#reportTimers.delete(delayMs);
      void report();
    });
    this.#reportTimers.set(delayMs, cancel);
  }

  /**
   * Looks up an attachable network that this host is not on. Returns undefined if there is none or no manager responds.
   */
  async find(reference: string): Promise<NetworkDetails | undefined> {
    try {
      const client = this.#isMember() ? this.#cluster?.client : undefined;
      const network = (await client?.call('findNetwork', { network: reference }))?.network;
      return network === undefined ? undefined : clusterView(network);
    } catch (error) {
      this.#options.log.debug({ err: errorMessage(error) }, 'failed to look up a network on the managers');
      return undefined;
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#reportTimers.forEach((cancel) => {
      cancel();
    });
  }

  async prepare(
    request: NetworkRequest,
    namespacePath?: string,
    opened?: (path: string) => void,
  ): Promise<PreparedNetwork> {
    const { containerId, attachments: requested, labels } = request;
    const isTask = labels[TASK_ID_LABEL] !== undefined;
    this.#up.add(containerId);
    try {
      const attachments = isTask
        ? requested
        : await this.#withLeasedAddresses({ containerId, attachments: requested });
      return await this.#options.provider.prepare({ ...request, attachments }, namespacePath, opened);
    } catch (error) {
      this.#up.delete(containerId);
      throw error;
    }
  }

  async connect(containerId: string, attachment: NetworkAttachment): Promise<PreparedNetwork> {
    const request = { containerId, attachments: [attachment] };
    this.#joining.add(request);
    try {
      const [settled = attachment] = await this.#withLeasedAddresses(request);
      return await this.#options.provider.connect(containerId, settled);
    } finally {
      this.#options.timers.after(REPORT_DELAY_MS, () => {
        this.#joining.delete(request);
        this.scheduleReport();
      });
    }
  }

  async disconnect(containerId: string, network: string): Promise<PreparedNetwork> {
    try {
      return await this.#options.provider.disconnect(containerId, network);
    } finally {
      this.scheduleReport(URGENT_REPORT_DELAY_MS);
    }
  }

  release(containerId: string): Promise<void> {
    this.#up.delete(containerId);
    return this.#options.provider.release(containerId);
  }

  adopt(live: readonly LiveNetwork[]): Promise<void> {
    const missing = missingLeases(live, this.#leases);
    this.#leases = [...this.#leases, ...missing];
    this.#isUsed ||= missing.length > 0;
    return this.#options.provider.adopt(live);
  }

  get metadataAddresses(): readonly string[] {
    return this.#options.provider.metadataAddresses ?? METADATA_ADDRESSES;
  }

  referenceOf(reference: string): string | undefined {
    const { provider } = this.#options;
    return provider.referenceOf === undefined ? reference : provider.referenceOf(reference);
  }

  running(containerId: string, isRunning: boolean, pid: number): void {
    this.#options.provider.running?.(containerId, isRunning, pid);
    if (!isRunning) {
      this.#up.delete(containerId);
    }
    this.scheduleReport(isRunning ? URGENT_REPORT_DELAY_MS : REPORT_DELAY_MS);
  }

  /** Returns the attachments with their leased addresses, and requests the missing leases. */
  async #withLeasedAddresses(request: AttachRequest): Promise<readonly NetworkAttachment[]> {
    const { containerId } = request;
    const attachments = request.attachments.filter((one) => this.#isClusterNetwork(one.network));
    const isLeased = attachments.every((attachment) => {
      const lease = findLease(this.#leases, containerId, attachment);
      const { ipv4Address = lease?.address } = attachment;
      return lease !== undefined && lease.address === ipv4Address && this.#hasNetwork(lease.networkId);
    });
    if (!isLeased && this.#isMember()) {
      await this.#mutex.run(() => this.#requestLeases({ containerId, attachments }));
    }
    return request.attachments.map((attachment) => {
      const lease = attachments.includes(attachment)
        ? findLease(this.#leases, containerId, attachment)
        : undefined;
      return lease === undefined ? attachment : { ...attachment, ipv4Address: lease.address };
    });
  }

  /** An unknown network may be an overlay network, because a node receives only the networks that it is on. */
  #isClusterNetwork(reference: string): boolean {
    if (reference === 'default') {
      return false;
    }
    try {
      return findByReference(this.#options.networks.listNetworks(), reference).scope === 'swarm';
    } catch (error) {
      return isSwarmError(error, 'not_found');
    }
  }

  #hasNetwork(networkId: string): boolean {
    return this.#options.networks.listNetworks().some(({ id }) => id === networkId);
  }

  /** @throws SwarmError with the reason if an address cannot be allocated. */
  async #requestLeases(request: AttachRequest): Promise<void> {
    const { containerId, attachments } = request;
    const names = attachments.map(({ network }) => network).join(', ');
    const inspected = await this.#inspectContainers(containerId);
    if (!inspected.some(({ id }) => id === containerId)) {
      // A build container is not in the engine's list, so it cannot be reported.
      throw new SwarmError(
        'unimplemented',
        `network ${names}: builds cannot use overlay networks; build with --network host or default`,
      );
    }
    const list = buildReport(inspected, this.#leases, request);
    if (list.length > ATTACHED_CONTAINERS_MAX) {
      throw new SwarmError(
        'resource_exhausted',
        `Could not attach to network ${names}: this host has reached the limit of ${String(ATTACHED_CONTAINERS_MAX)} standalone containers on overlay ` +
          'networks; run additional containers as a service',
      );
    }
    const response = await this.#sendReport(list).catch((error: unknown) => {
      throw unreachableError(names, error);
    });
    for (const { network } of attachments) {
      const lease = response.find((one) => one.containerId === containerId && one.network === network);
      if (lease?.given === undefined) {
        throw allocationError(network, lease);
      }
      await this.#waitForNetwork(lease.given.networkId, network);
    }
  }

  async #waitForNetwork(networkId: string, name: string): Promise<void> {
    for (let waitedMs = 0; !this.#hasNetwork(networkId); waitedMs += NETWORK_POLL_MS) {
      if (waitedMs >= NETWORK_WAIT_MS) {
        throw new SwarmError(
          'unavailable',
          `Could not attach to network ${name}: this host has not received the network from the managers yet; try again`,
        );
      }
      await sleep(NETWORK_POLL_MS, { timers: this.#options.timers });
    }
  }

  async #report(): Promise<void> {
    if (!this.#isMember() || this.#isClosed) {
      return;
    }
    const list = buildReport(await this.#inspectContainers(), this.#leases);
    if (JSON.stringify(list) !== this.#lastReport) {
      await this.#sendReport(list);
    }
  }

  async #sendReport(list: readonly WireContainer[]): Promise<readonly WireAttachmentResult[]> {
    if (!this.#isUsed) {
      // Persist first, so that after a crash the next report releases what this request allocates.
      this.#isUsed = true;
      this.#persist();
    }
    this.#lastReport = undefined;
    const response =
      (await this.#cluster?.client.call('setAttachments', { containers: [...list] }))?.places ?? [];
    this.#leases = leasesFromResponse(response, this.#leases);
    this.#persist();
    for (const { containerId, network, error } of response) {
      if (error !== undefined) {
        this.#options.log.warn(
          { containerId, network, err: error.message },
          'failed to allocate a network address for a container',
        );
      }
    }
    this.#lastReport = JSON.stringify(list);
    return response;
  }

  #persist(): void {
    this.#file.write({ v: 1, places: [...this.#leases] }, { isDurable: true });
  }

  /** Inspects the containers that have a lease, and the one that requests its first. */
  async #inspectContainers(requesterId?: string): Promise<AttachedContainerInfo[]> {
    const containers = this.#containers;
    if (containers === undefined) {
      throw new SwarmError('unavailable', 'the containers on this host have not been loaded yet');
    }
    const requested = new Set([...this.#leases.map(({ containerId }) => containerId), requesterId]);
    const inspected: AttachedContainerInfo[] = [];
    for (const { id } of (await containers.list({ all: true })).filter((one) => requested.has(one.id))) {
      try {
        const details = await containers.inspect(id);
        const { name, state, effective, networkMode, attachments = [{ network: networkMode }] } = details;
        const joining = [...this.#joining]
          .filter(({ containerId }) => containerId === id)
          .flatMap((request) => request.attachments)
          .filter(({ network }) => !attachments.some((noted) => noted.network === network));
        inspected.push({
          id,
          name,
          hostname: effective.hostname,
          isRunning: this.#up.has(id) || ['running', 'paused', 'restarting'].includes(state.status),
          attachments: [...attachments, ...joining],
        });
      } catch (error) {
        if (!isSwarmError(error, 'not_found')) {
          throw error;
        }
      }
    }
    return inspected;
  }
}

/** Converts an allocation failure, using Docker's message where there is one. */
function allocationError(network: string, lease: WireAttachmentResult | undefined): SwarmError {
  const record = lease?.error;
  if (record === undefined) {
    return new SwarmError(
      'unavailable',
      `Could not attach to network ${network}: the managers returned no address`,
    );
  }
  const { code, message } = record;
  switch (code) {
    case 'not_found':
      return new SwarmError(code, message);
    case 'permission_denied':
      return new SwarmError(
        'permission_denied',
        `Could not attach to network ${network}: rpc error: code = PermissionDenied desc = ${message}`,
      );
    default:
      return new SwarmError(code, `Could not attach to network ${network}: ${message}`);
  }
}

function unreachableError(network: string, error: unknown): SwarmError {
  return isSwarmError(error, 'unimplemented')
    ? new SwarmError('unimplemented', `Could not attach to network ${network}: ${error.message}`)
    : new SwarmError(
        'unavailable',
        `Could not attach to network ${network}: no manager is reachable to allocate an address; ` +
          `containers that are already attached are not affected (${errorMessage(error)})`,
        { cause: error },
      );
}
