import { SwarmError, defined, formatHostPort, hostOf, isSwarmError } from '@skep/kernel';
import {
  STACK_LABEL,
  isDataDirectory,
  isRenaming,
  volumeIdOf,
  type CopyMark,
  type Labels,
  type SetTransfer,
  type TransferBackup,
  type VolumeTransfer,
} from '@skep/model';
import type { HostResponse } from '@skep/wire';

import type { VolumePorts } from './volume-ports.ts';

/** After a pass this short, the remaining difference is small enough to stop the services for the final pass. */
const SHORT_PASS_MS = 2_000;
/** A standby that follows a busy primary needs this long for each pass. Further passes would not bring it closer. */
const STANDBY_PASS_MS = 10_000;
const LIVE_PASSES_MAX = 4;

type PassProgress = HostResponse<'pullVolume' | 'syncSet'>;

/** A volume in a backup, and its restore target. */
export interface StageRequest {
  readonly backup: TransferBackup;
  readonly sourceName: string;
  readonly to: { readonly nodeId: string; readonly transferId: string; readonly volume: string };
  readonly signal: AbortSignal;
  readonly onProgress: (bytes: number, totalBytes: number | undefined) => void;
}

export interface StagedVolume {
  readonly labels: Labels;
}

export interface TransferPorts extends VolumePorts {
  /** Copies a volume from a backup into the staging area of a node. */
  stage(request: StageRequest): Promise<StagedVolume>;
}

/** Executes the steps of a transfer on its nodes. Every step is idempotent, also across a failover. */
export class TransferWork {
  readonly #ports: TransferPorts;
  readonly #transfer: VolumeTransfer;
  readonly #staged = new Map<string, StagedVolume>();
  readonly #totals = new Map<string, number>();
  readonly #shared = new Map<string, boolean>();
  #bytes = 0;
  /** The time of the state that the target has promoted. */
  stateAtMs: number | undefined;

  constructor(ports: TransferPorts, transfer: VolumeTransfer) {
    this.#ports = ports;
    this.#transfer = transfer;
  }

  get progress(): { readonly bytes: number; readonly totalBytes?: number } {
    const totalBytes = [...this.#totals.values()].reduce((sum, bytes) => sum + bytes, 0);
    return this.#totals.size === 0 ? { bytes: this.#bytes } : { bytes: this.#bytes, totalBytes };
  }

  /** False if another leader staged the restore, because only that leader knew the volume labels. */
  get canCommit(): boolean {
    const { backup, volumes } = this.#transfer;
    return backup === undefined || volumes.every(({ name }) => this.#staged.has(name));
  }

  /** Copies while the services run. */
  async copy(signal: AbortSignal): Promise<void> {
    const { backup, set } = this.#transfer;
    if (backup !== undefined) {
      await this.#stage(backup, signal);
      return;
    }
    const shortMs = set?.kind === 'switchover' ? STANDBY_PASS_MS : SHORT_PASS_MS;
    for (let pass = 1; pass <= LIVE_PASSES_MAX; pass += 1) {
      const startMs = this.#ports.clock.monotonicMs();
      await this.#pass(false, signal);
      if (this.#ports.clock.monotonicMs() - startMs < shortMs) {
        return;
      }
    }
  }

  /** Copies and verifies the difference while no task runs. */
  async sync(signal: AbortSignal): Promise<void> {
    if (this.#transfer.backup === undefined && this.#transfer.set?.kind !== 'failover') {
      await this.#pass(true, signal);
    }
  }

  async commit(signal: AbortSignal): Promise<void> {
    const { id: transferId, backup, volumes, toNodeId, set } = this.#transfer;
    if (set !== undefined && set.kind !== 'convert') {
      await this.#promote(set, signal);
      return;
    }
    const { replace = set !== undefined } = this.#transfer;
    for (const { name: volume, sourceName, continues } of volumes) {
      const staged = this.#staged.get(volume);
      const mark = this.#staleMarkOn(toNodeId, volume);
      const isInPlace = backup === undefined && (await this.#isShared(volume)) ? true : undefined;
      const {
        labels = {},
        dataId,
        clock,
      } = backup === undefined ? await this.#release(sourceName, signal) : { ...staged, ...continues };
      signal.throwIfAborted();
      const data = defined({ dataId, setId: set?.id, clock, mark, isInPlace });
      await this.#ports.request(toNodeId, {
        ask: 'commitVolume',
        transferId,
        volume,
        replace,
        labels,
        ...data,
      });
    }
  }

  async #promote({ id: setId, kind }: SetTransfer, signal: AbortSignal): Promise<void> {
    const { id: transferId, toNodeId, replace = false } = this.#transfer;
    // Read first: a revision of a later phase would let a late request undo what followed it.
    const revision = this.#ports.view((tx) => tx.get('volumeSet', setId)?.revision) ?? 0;
    const volumes = this.#transfer.volumes.map(({ name }) => ({
      name,
      ...defined<{ mark?: CopyMark }>({ mark: this.#staleMarkOn(toNodeId, name) }),
    }));
    for (const { name } of kind === 'switchover' ? volumes : []) {
      await this.#release(name, signal);
    }
    signal.throwIfAborted();
    const request = { ask: 'promoteSet', setId, revision, transferId, volumes, replace } as const;
    ({ stateAtMs: this.stateAtMs } = await this.#ports.request(toNodeId, request));
  }

  /** Lets the standby catch up. It may not have got its role yet, so those errors are transient. */
  async #syncStandby(setId: string, isFinal: boolean, signal: AbortSignal): Promise<void> {
    const { volumes, toNodeId } = this.#transfer;
    for (const { name } of volumes) {
      await this.#offer(name, isFinal);
    }
    const request = { ask: 'syncSet', setId, passId: this.#ports.newId() } as const;
    const poll = (): Promise<PassProgress> =>
      this.#ports.request(toNodeId, request).catch((error: unknown) => {
        const isEarly = isSwarmError(error) && ['not_found', 'failed_precondition'].includes(error.code);
        throw isEarly ? new SwarmError('unavailable', error.message, { cause: error }) : error;
      });
    await this.#follow(setId, poll, signal);
  }

  /** Returns the labels and the version of the source. Between two nodes, it first marks it as stale on its own disk. */
  async #release(volume: string, signal: AbortSignal): Promise<HostResponse<'offerVolume'>> {
    const { fromNodeId = '', groupId = '' } = this.#transfer;
    const mark = this.#staleMarkOn(fromNodeId, volume);
    signal.throwIfAborted();
    if (isRenaming(this.#transfer)) {
      const offer = await this.#offer(volume, true);
      const stack = this.#ports.view((tx) => tx.get('stackMove', groupId)?.target);
      const isOwned = stack !== undefined && STACK_LABEL in offer.labels;
      return isOwned ? { ...offer, labels: { ...offer.labels, [STACK_LABEL]: stack } } : offer;
    }
    if (mark !== undefined) {
      await this.#ports.request(fromNodeId, { ask: 'markVolume', volume, mark });
    }
    return this.#offer(volume, true);
  }

  #staleMarkOn(nodeId: string, volume: string): CopyMark | undefined {
    const copy = this.#ports.view((tx) => tx.get('volume', volumeIdOf(nodeId, volume)));
    const { epoch = 0, stale, owner } = copy?.pendingMark ?? copy?.observed?.lineage ?? {};
    return stale && defined<CopyMark>({ epoch, stale, owner });
  }

  /**
   * Whether both nodes see the same data directory, so that there is nothing to copy.
   * @throws SwarmError `already_exists` if the path has other files on the target. The services still run at that time.
   */
  async #isShared(path: string): Promise<boolean> {
    if (!isDataDirectory(path) || this.#shared.has(path) || this.#transfer.set !== undefined) {
      return this.#shared.get(path) ?? false;
    }
    const { fromNodeId = '', toNodeId, replace } = this.#transfer;
    const [source, target] = await Promise.all(
      [fromNodeId, toNodeId].map((nodeId) => this.#ports.request(nodeId, { ask: 'findDirectory', path })),
    );
    const isShared = source?.copyId !== undefined && source.copyId === target?.copyId;
    if (!isShared && replace !== true && target?.hasData === true && target.lineage === undefined) {
      throw new SwarmError(
        'already_exists',
        `${path} is not empty on the target node; overwrite it with --replace`,
      );
    }
    this.#shared.set(path, isShared);
    return isShared;
  }

  async #stage(backup: TransferBackup, signal: AbortSignal): Promise<void> {
    const { id: transferId, volumes, toNodeId: nodeId } = this.#transfer;
    // A commit consumes the staged copy, so a second attempt needs all of them again.
    this.#staged.clear();
    this.#bytes = 0;
    for (const { name: volume, sourceName } of volumes) {
      const onProgress = (bytes: number, totalBytes: number | undefined): void => {
        this.#addProgress(volume, bytes, totalBytes);
      };
      const to = { nodeId, transferId, volume };
      this.#staged.set(volume, await this.#ports.stage({ backup, sourceName, to, signal, onProgress }));
    }
  }

  #offer(volume: string, isFinal: boolean): Promise<HostResponse<'offerVolume'>> {
    const { id: transferId, fromNodeId = '', toNodeId } = this.#transfer;
    return this.#ports.request(fromNodeId, { ask: 'offerVolume', transferId, volume, toNodeId, isFinal });
  }

  async #pass(isFinal: boolean, signal: AbortSignal): Promise<void> {
    const { id: transferId, volumes, fromNodeId = '', toNodeId, set } = this.#transfer;
    if (set?.kind === 'switchover') {
      await this.#syncStandby(set.id, isFinal, signal);
      return;
    }
    for (const { name: volume, sourceName } of volumes) {
      if (await this.#isShared(volume)) {
        continue;
      }
      const { port } = await this.#offer(sourceName, isFinal);
      const source = this.#ports.view((tx) => tx.get('node', fromNodeId));
      if (source === undefined) {
        throw new SwarmError('unavailable', 'the source node was removed');
      }
      const from = { nodeId: fromNodeId, addr: formatHostPort(hostOf(source.status.addr), port) };
      const names = {
        volume,
        ...(sourceName !== volume && { sourceVolume: sourceName }),
        ...(set && { setId: set.id }),
      };
      const request = { ask: 'pullVolume', transferId, ...names, passId: this.#ports.newId(), from } as const;
      await this.#follow(volume, () => this.#ports.request(toNodeId, request), signal);
    }
  }

  async #follow(name: string, poll: () => Promise<PassProgress>, signal: AbortSignal): Promise<void> {
    for (let isDone = false, counted = 0; !isDone;) {
      signal.throwIfAborted();
      const response = await poll();
      this.#addProgress(name, Math.max(0, response.bytes - counted), response.totalBytes);
      ({ isDone, bytes: counted } = response);
    }
  }

  #addProgress(volume: string, bytes: number, totalBytes: number | undefined): void {
    this.#bytes += bytes;
    if (totalBytes !== undefined) {
      this.#totals.set(volume, totalBytes);
    }
  }
}
