import { Mutex } from '@skep/io/concurrency';
import { sleep } from '@skep/io/timers';
import { SwarmError, errorMessage, isSwarmError, type Timers } from '@skep/kernel';
import {
  ATTACHED_CONTAINERS_MAX,
  type AttachmentPlace,
  type RpcClient,
  type WireContainer,
} from '@skep/wire';
import type { Logger } from 'pino';
import { z } from 'zod';

import type { ContainerApi } from '../engine/api/container-api.ts';
import type { EventApi } from '../engine/api/engine-api.ts';
import type {
  LiveNetwork,
  NetworkAttachment,
  NetworkProvider,
  NetworkRequest,
  PreparedNetwork,
} from '../engine/api/network-provider.ts';
import { TASK_ID_LABEL } from './container-plan.ts';
import { clusterView, findByReference } from './local-networks.ts';
import type { NetworkApi, NetworkDetails } from './network-api.ts';
import { StateFile } from './state/state-file.ts';
import {
  listToTell,
  missingPlaces,
  placeOf,
  placesAfter,
  type HeldPlace,
  type SeenContainer,
  type Wish,
} from './attachment-list.ts';

/** Debounce, so that a container restart causes no report. */
const TELL_DELAY_MS = 1_000;
/** For urgent changes: peers must resolve a new container's name, and a removal may precede that of the network. */
const TELL_AT_ONCE_MS = 50;
const RETRY_MS = 15_000;
/** Not every change to a stopped container emits an event. */
const LOOK_AGAIN_MS = 30_000;
/** The managers send a network right after they allocate an address on it. */
const NETWORK_WAIT_MS = 15_000;
const NETWORK_LOOK_MS = 20;

const PlacesFile = z.strictObject({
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
  readonly #file: StateFile<z.infer<typeof PlacesFile>>;
  #held: readonly HeldPlace[] = [];
  /** Whether the managers may hold leases for this host. */
  #isUsed = false;
  #told: string | undefined;
  #cluster: { readonly client: RpcClient; readonly nodeId: () => string } | undefined;
  #containers: Containers | undefined;
  /** Connects in progress. The engine records an attachment only after it has succeeded. */
  readonly #joining = new Set<Wish>();
  /** IDs of the containers that are running or starting. */
  readonly #up = new Set<string>();
  /** Serializes the reports to the managers, because each one replaces the previous list. */
  readonly #mutex = new Mutex();
  /** Report timers by delay, so that a long delay does not postpone a short one. */
  readonly #due = new Map<number, () => void>();
  #isClosed = false;

  constructor(options: ClusterAttachmentsOptions) {
    this.#options = options;
    this.#file = new StateFile(options.stateDir, 'attachments.json', PlacesFile);
    try {
      const file = this.#file.read();
      this.#held = file?.places ?? [];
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
        this.tellSoon(TELL_AT_ONCE_MS);
      }
    });
  }

  /** Sets the client for the managers. The cluster may differ from the previous one. */
  joined(client: RpcClient, nodeId: () => string): void {
    this.#cluster = { client, nodeId };
    this.tellAnew();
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
  tellAnew(): void {
    this.#told = undefined;
    this.tellSoon();
  }

  /** Schedules a report after containers were added, removed or renamed. */
  tellSoon(delayMs = TELL_DELAY_MS): void {
    if (!this.#isUsed || this.#isClosed || this.#due.has(delayMs)) {
      return;
    }
    const tell = async (): Promise<void> => {
      try {
        await this.#mutex.run(() => this.#tell());
        if (this.#held.length > 0) {
          this.tellSoon(LOOK_AGAIN_MS);
        }
      } catch (error) {
        this.#options.log.debug(
          { err: errorMessage(error) },
          'failed to report attached containers to the managers',
        );
        this.tellSoon(RETRY_MS);
      }
    };
    const cancel = this.#options.timers.after(delayMs, () => {
      this.#due.delete(delayMs);
      void tell();
    });
    this.#due.set(delayMs, cancel);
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
    this.#due.forEach((cancel) => {
      cancel();
    });
  }

  async prepare(
    request: NetworkRequest,
    namespacePath?: string,
    opened?: (path: string) => void,
  ): Promise<PreparedNetwork> {
    const { containerId, attachments: wanted, labels } = request;
    const isTask = labels[TASK_ID_LABEL] !== undefined;
    this.#up.add(containerId);
    try {
      const attachments = isTask ? wanted : await this.#settle({ containerId, attachments: wanted });
      return await this.#options.provider.prepare({ ...request, attachments }, namespacePath, opened);
    } catch (error) {
      this.#up.delete(containerId);
      throw error;
    }
  }

  async connect(containerId: string, attachment: NetworkAttachment): Promise<PreparedNetwork> {
    const wish = { containerId, attachments: [attachment] };
    this.#joining.add(wish);
    try {
      const [settled = attachment] = await this.#settle(wish);
      return await this.#options.provider.connect(containerId, settled);
    } finally {
      this.#options.timers.after(TELL_DELAY_MS, () => {
        this.#joining.delete(wish);
        this.tellSoon();
      });
    }
  }

  async disconnect(containerId: string, network: string): Promise<PreparedNetwork> {
    try {
      return await this.#options.provider.disconnect(containerId, network);
    } finally {
      this.tellSoon(TELL_AT_ONCE_MS);
    }
  }

  release(containerId: string): Promise<void> {
    this.#up.delete(containerId);
    return this.#options.provider.release(containerId);
  }

  adopt(live: readonly LiveNetwork[]): Promise<void> {
    const missing = missingPlaces(live, this.#held);
    this.#held = [...this.#held, ...missing];
    this.#isUsed ||= missing.length > 0;
    return this.#options.provider.adopt(live);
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
    this.tellSoon(isRunning ? TELL_AT_ONCE_MS : TELL_DELAY_MS);
  }

  /** Returns the attachments with their leased addresses, and requests the missing leases. */
  async #settle(wish: Wish): Promise<readonly NetworkAttachment[]> {
    const { containerId } = wish;
    const attachments = wish.attachments.filter((one) => this.#isOfCluster(one.network));
    const isSettled = attachments.every((attachment) => {
      const place = placeOf(this.#held, containerId, attachment);
      const { ipv4Address = place?.address } = attachment;
      return place !== undefined && place.address === ipv4Address && this.#knows(place.networkId);
    });
    if (!isSettled && this.#isMember()) {
      await this.#mutex.run(() => this.#ask({ containerId, attachments }));
    }
    return wish.attachments.map((attachment) => {
      const place = attachments.includes(attachment)
        ? placeOf(this.#held, containerId, attachment)
        : undefined;
      return place === undefined ? attachment : { ...attachment, ipv4Address: place.address };
    });
  }

  /** An unknown network may be an overlay network, because a node receives only the networks that it is on. */
  #isOfCluster(reference: string): boolean {
    if (reference === 'default') {
      return false;
    }
    try {
      return findByReference(this.#options.networks.listNetworks(), reference).scope === 'swarm';
    } catch (error) {
      return isSwarmError(error, 'not_found');
    }
  }

  #knows(networkId: string): boolean {
    return this.#options.networks.listNetworks().some(({ id }) => id === networkId);
  }

  /** @throws SwarmError with the reason if an address cannot be allocated. */
  async #ask(wish: Wish): Promise<void> {
    const { containerId, attachments } = wish;
    const names = attachments.map(({ network }) => network).join(', ');
    const seen = await this.#seen(containerId);
    if (!seen.some(({ id }) => id === containerId)) {
      // A build container is not in the engine's list, so it cannot be reported.
      throw new SwarmError(
        'unimplemented',
        `network ${names}: builds cannot use overlay networks; build with --network host or default`,
      );
    }
    const list = listToTell(seen, this.#held, wish);
    if (list.length > ATTACHED_CONTAINERS_MAX) {
      throw new SwarmError(
        'resource_exhausted',
        `Could not attach to network ${names}: this host has reached the limit of ${String(ATTACHED_CONTAINERS_MAX)} standalone containers on overlay ` +
          'networks; run additional containers as a service',
      );
    }
    const answer = await this.#exchange(list).catch((error: unknown) => {
      throw unanswered(names, error);
    });
    for (const { network } of attachments) {
      const place = answer.find((one) => one.containerId === containerId && one.network === network);
      if (place?.given === undefined) {
        throw refusal(network, place);
      }
      await this.#until(place.given.networkId, network);
    }
  }

  async #until(networkId: string, name: string): Promise<void> {
    for (let waitedMs = 0; !this.#knows(networkId); waitedMs += NETWORK_LOOK_MS) {
      if (waitedMs >= NETWORK_WAIT_MS) {
        throw new SwarmError(
          'unavailable',
          `Could not attach to network ${name}: this host has not received the network from the managers yet; try again`,
        );
      }
      await sleep(NETWORK_LOOK_MS, { timers: this.#options.timers });
    }
  }

  async #tell(): Promise<void> {
    if (!this.#isMember() || this.#isClosed) {
      return;
    }
    const list = listToTell(await this.#seen(), this.#held);
    if (JSON.stringify(list) !== this.#told) {
      await this.#exchange(list);
    }
  }

  async #exchange(list: readonly WireContainer[]): Promise<readonly AttachmentPlace[]> {
    if (!this.#isUsed) {
      // Persist first, so that after a crash the next report releases what this request allocates.
      this.#isUsed = true;
      this.#remember();
    }
    this.#told = undefined;
    const answer =
      (await this.#cluster?.client.call('setAttachments', { containers: [...list] }))?.places ?? [];
    this.#held = placesAfter(answer, this.#held);
    this.#remember();
    for (const { containerId, network, error } of answer) {
      if (error !== undefined) {
        this.#options.log.warn(
          { containerId, network, err: error.message },
          'failed to allocate a network address for a container',
        );
      }
    }
    this.#told = JSON.stringify(list);
    return answer;
  }

  #remember(): void {
    this.#file.write({ v: 1, places: [...this.#held] }, { isDurable: true });
  }

  /** Inspects the containers that have a lease, and the one that requests its first. */
  async #seen(wishing?: string): Promise<SeenContainer[]> {
    const containers = this.#containers;
    if (containers === undefined) {
      throw new SwarmError('unavailable', 'the containers on this host have not been loaded yet');
    }
    const wanted = new Set([...this.#held.map(({ containerId }) => containerId), wishing]);
    const seen: SeenContainer[] = [];
    for (const { id } of (await containers.list({ all: true })).filter((one) => wanted.has(one.id))) {
      try {
        const details = await containers.inspect(id);
        const { name, state, effective, networkMode, attachments = [{ network: networkMode }] } = details;
        const joining = [...this.#joining]
          .filter(({ containerId }) => containerId === id)
          .flatMap((wish) => wish.attachments)
          .filter(({ network }) => !attachments.some((noted) => noted.network === network));
        seen.push({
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
    return seen;
  }
}

/** Converts an allocation failure, using Docker's message where there is one. */
function refusal(network: string, place: AttachmentPlace | undefined): SwarmError {
  const record = place?.error;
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

function unanswered(network: string, error: unknown): SwarmError {
  return isSwarmError(error, 'unimplemented')
    ? new SwarmError('unimplemented', `Could not attach to network ${network}: ${error.message}`)
    : new SwarmError(
        'unavailable',
        `Could not attach to network ${network}: no manager is reachable to allocate an address; ` +
          `containers that are already attached are not affected (${errorMessage(error)})`,
        { cause: error },
      );
}
