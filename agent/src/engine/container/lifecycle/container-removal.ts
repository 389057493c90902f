import { setImmediate as nextTurn } from 'node:timers/promises';

import { removeTreeSync } from '@skep/io/fs';

import type { EngineContext } from '../../context/engine-context.ts';
import { publishAllNetworkEvents, publishContainerEvent } from '../../state/container-events.ts';
import { imageIdsOf, type ContainerEntry } from '../../state/container-record.ts';
import type { LogCollector } from '../logs/log-collector.ts';
import { removeAnonymousVolumes } from '../mounts/volumes.ts';
import { exitStatusOf } from '../process/control.ts';
import { killProcesses, releaseResources, removeBundle, teardown } from '../process/teardown.ts';
import { ContainerTrash } from './container-trash.ts';
import type { ExitWaiters } from './exit-waiters.ts';

/** Removes containers and the resources that they own. */
export class ContainerRemoval {
  readonly #context: EngineContext;
  readonly #waiters: ExitWaiters;
  readonly #logs: LogCollector;
  readonly #pins = new Map<string, () => void>();
  readonly #trash: ContainerTrash;

  constructor(context: EngineContext, waiters: ExitWaiters, logs: LogCollector) {
    this.#logs = logs;
    this.#context = context;
    this.#waiters = waiters;
    this.#trash = new ContainerTrash(context.paths.scratch, context.log);
  }

  /** Protects the container's images and their layers from garbage collection until it is removed. */
  pinLayers(entry: ContainerEntry): void {
    const { id, chainIds, mounts } = entry.record;
    const mounted = mounts.flatMap(({ layers }) => layers?.chainIds ?? []);
    this.#pins.set(id, this.#context.images.pin([...imageIdsOf(entry.record), ...chainIds, ...mounted]));
  }

  /** Removes a stopped container. Resolves once the removal is durable. */
  async remove(entry: ContainerEntry, removeVolumes: boolean): Promise<void> {
    await teardown(this.#context, entry);
    await this.#logs.release(entry.record.id);
    await this.#context.containers.remove(entry);
    this.#publishRemoval(entry);
    await this.#discard(entry, removeVolumes);
  }

  /**
   * Removes an auto-remove (`--rm`) container after its exit. Waiters are notified as soon as its name, addresses,
   * ports and volumes are free. The removal need not be durable by then, because recovery removes such a container too.
   */
  async autoRemove(entry: ContainerEntry): Promise<void> {
    // When PID 1 of a private PID namespace exits, the kernel kills all other processes in it.
    const haveAllExited = entry.record.config.namespaces?.pid === undefined;
    if (!haveAllExited) {
      await killProcesses(this.#context, entry, { hasEnded: true });
    }
    await releaseResources(this.#context, entry);
    publishAllNetworkEvents(this.#context.events, entry.record, 'disconnect');
    const containerId = entry.record.id;
    this.#waiters.remember(entry.record, exitStatusOf(entry));
    const logged = this.#logs.release(containerId);
    const written = this.#context.containers.remove(entry).catch((err: unknown) => {
      this.#context.log.warn(
        { err, containerId },
        'failed to record a container removal; retrying at the next start',
      );
    });
    this.#publishRemoval(entry);
    // Let the responses go out first.
    await nextTurn();
    if (haveAllExited) {
      await killProcesses(this.#context, entry, { hasEnded: true });
    }
    await removeBundle(this.#context, entry);
    await logged;
    await this.#discard(entry, true);
    await written;
  }

  /** From here on, the remaining files are orphans, which the next startup removes at the latest. */
  #publishRemoval(entry: ContainerEntry): void {
    const { id } = entry.record;
    this.#pins.get(id)?.();
    this.#pins.delete(id);
    publishContainerEvent(this.#context, entry, 'destroy');
    this.#waiters.settle(id, 'removed', exitStatusOf(entry));
  }

  async #discard({ record }: ContainerEntry, removeVolumes: boolean): Promise<void> {
    const { root, files } = this.#context.paths.container(record.id);
    removeTreeSync(files);
    await this.#trash.put(root, `removed-${record.id}`);
    if (removeVolumes) {
      await removeAnonymousVolumes(this.#context, record);
    }
  }
}
