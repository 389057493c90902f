import { setTimeout as delay } from 'node:timers/promises';

import { volumeProblems, type ServiceUpdate, type VolumeProblems } from '@skep/controlplane/stacks';
import { resolvesWithin } from '@skep/io/timers';
import { DISPOSABLE_LABEL, isLabelSet, volumeClaimsOf, type ServiceSpec } from '@skep/model';
import { VolumeIndex, canTransfer, isFailoverEnabled } from '@skep/orchestrator';
import type { ReadTx } from '@skep/store';

import type { HostsService } from '../agents/hosts.service.ts';

/** How long a request waits for the config of an image. The lookup continues, so a later request finds the result. */
const WAIT_MS = { plan: 1_500, write: 500 } as const;
const LOCAL_TIMEOUT_MS = 500;
const REGISTRY_TIMEOUT_MS = 10_000;
/** For failures and for tags. The config of a digest never changes. */
const CACHE_MS = 60_000;
const CACHE_ENTRIES_MAX = 2_000;
const LOOKUPS_PER_REQUEST_MAX = 32;
const NODES_MAX = 8;
/** A volume that was created a moment ago may not be in the store yet. */
const REPORT_WAIT = { attempts: 10, intervalMs: 100 } as const;

interface Lookup {
  readonly startedAtMs: number;
  done: Promise<void>;
  paths?: readonly string[];
}

const keyOf = (image: string): string => image.slice(image.indexOf('@') + 1);

/** Finds the volume warnings of service changes, with a cache of the `VOLUME` paths of images. */
export class VolumeChecks {
  readonly #hosts: Pick<HostsService, 'view' | 'send' | 'credentialsFor'>;
  readonly #isUnresponsive: (image: string) => boolean;
  readonly #lookups = new Map<string, Lookup>();

  /** Requests do not wait for the registry of an image for which `isUnresponsive` is true. */
  constructor(
    hosts: Pick<HostsService, 'view' | 'send' | 'credentialsFor'>,
    isUnresponsive: (image: string) => boolean,
  ) {
    this.#hosts = hosts;
    this.#isUnresponsive = isUnresponsive;
  }

  /** Call before the transaction. It never fails: without the config of an image, that one warning is left out. */
  async prepare(
    specs: readonly ServiceSpec[],
    purpose: keyof typeof WAIT_MS,
    isLocalOnly = false,
  ): Promise<void> {
    await Promise.all([
      this.#loadImages(specs, WAIT_MS[purpose], isLocalOnly),
      this.#awaitExternalVolumes(specs),
    ]);
  }

  problems(tx: ReadTx, updates: readonly ServiceUpdate[]): VolumeProblems {
    // The transaction may have added a digest to the name that was looked up.
    const pathsOf = (image: string): readonly string[] | undefined =>
      this.#lookups.get(keyOf(image))?.paths ?? this.#lookups.get(image.split('@')[0] ?? '')?.paths;
    return volumeProblems(tx, updates, pathsOf);
  }

  async #loadImages(specs: readonly ServiceSpec[], waitMs: number, isLocalOnly: boolean): Promise<void> {
    const nowMs = performance.now();
    const references = this.#hosts.view((tx) =>
      specs
        .filter(({ labels }) => !isLabelSet(labels, DISPOSABLE_LABEL))
        .flatMap((spec) => {
          const service = tx.byName('service', spec.name);
          const both = service === undefined ? [spec] : [spec, service.spec];
          return both.map(({ task }) => [task.container.image, service?.id ?? ''] as const);
        }),
    );
    const images = new Map(references);
    [...images]
      .filter(([image]) => !this.#isCached(image, nowMs))
      .slice(0, LOOKUPS_PER_REQUEST_MAX)
      .forEach(([image, serviceId]) => this.#start(image, serviceId, nowMs, isLocalOnly));
    const lookups = [...images.keys()].flatMap((image) => this.#lookups.get(keyOf(image)) ?? []);
    // Counted from the start of each lookup, so that a slow registry delays one request and not all of them.
    const pending = lookups.filter(({ startedAtMs, paths }) => !paths && startedAtMs + waitMs > nowMs);
    if (pending.length > 0) {
      await resolvesWithin(Promise.all(pending.map(({ done }) => done)), waitMs);
    }
  }

  #isCached(image: string, nowMs: number): boolean {
    const lookup = this.#lookups.get(keyOf(image));
    const isFinal = lookup?.paths !== undefined && image.includes('@');
    return lookup !== undefined && (isFinal || nowMs - lookup.startedAtMs < CACHE_MS);
  }

  #start(image: string, serviceId: string, nowMs: number, isLocalOnly: boolean): void {
    const nodeIds = this.#hosts.view((tx) => candidateNodes(tx, serviceId));
    const [first] = nodeIds;
    if (first === undefined) {
      return;
    }
    const request = { ask: 'imageVolumes', image } as const;
    const local = nodeIds.map((id) =>
      this.#hosts.send(id, { ...request, logins: [], isLocalOnly: true }, LOCAL_TIMEOUT_MS),
    );
    const fromRegistry = (): Promise<{ paths: string[] }> => {
      const logins = this.#hosts.credentialsFor(image, serviceId);
      return this.#hosts.send(first, { ...request, logins }, REGISTRY_TIMEOUT_MS);
    };
    const found = Promise.any(local);
    const done = (isLocalOnly ? found : found.catch(fromRegistry)).then(
      ({ paths }) => {
        lookup.paths = paths;
      },
      () => {
        // The next request may use the registry.
        if (isLocalOnly) {
          this.#lookups.delete(keyOf(image));
        }
      },
    );
    const lookup: Lookup = {
      startedAtMs: nowMs,
      done: this.#isUnresponsive(image)
        ? found.then(
            () => done,
            () => undefined,
          )
        : done,
    };
    this.#lookups.delete(keyOf(image));
    this.#lookups.set(keyOf(image), lookup);
    if (this.#lookups.size > CACHE_ENTRIES_MAX) {
      const [oldest = ''] = this.#lookups.keys();
      this.#lookups.delete(oldest);
    }
  }

  async #awaitExternalVolumes(specs: readonly ServiceSpec[]): Promise<void> {
    const names = specs.flatMap(({ name: serviceName, labels: serviceLabels, task }) =>
      volumeClaimsOf({ serviceId: '', serviceName, serviceLabels, mounts: task.container.mounts, slot: 1 })
        .filter(({ isExternal, mount, name }) => isExternal && name === mount.source)
        .map(({ name }) => name),
    );
    const isMissing = (tx: ReadTx): boolean => {
      const index = new VolumeIndex(tx);
      return !isFailoverEnabled(tx) && names.some((name) => !index.isKnown(name));
    };
    for (let attempt = 0; attempt < REPORT_WAIT.attempts && this.#hosts.view(isMissing); attempt += 1) {
      await delay(REPORT_WAIT.intervalMs);
    }
  }
}

/** The nodes most likely to have the image of a service: those that run it, then managers, where stacks are built. */
export function candidateNodes(tx: ReadTx, serviceId: string): string[] {
  const running = new Set(tx.tasksByService(serviceId).map(({ nodeId }) => nodeId));
  return tx
    .list('node')
    .filter((node) => node.status.state === 'ready')
    .filter(canTransfer)
    .map(({ id, spec }) => ({ id, rank: running.has(id) ? 2 : Number(spec.role === 'manager') }))
    .sort((a, b) => b.rank - a.rank)
    .slice(0, NODES_MAX)
    .map(({ id }) => id);
}
