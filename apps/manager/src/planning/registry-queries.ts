import { Inject, Injectable } from '@nestjs/common';
import type { ControlPlane } from '@skep/controlplane';
import { limitConcurrency, type Limiter } from '@skep/io/concurrency';
import { SwarmError, isSwarmError } from '@skep/kernel';
import { imageRepositoryOf, type RegistryCredentials } from '@skep/model';
import { credentialsFor } from '@skep/orchestrator/features/images/credentials';
import { completeState, type ReadTx } from '@skep/store';
import type { HostResponse } from '@skep/wire';

import { HostsService } from '../agents/hosts.service.ts';
import { UNFILTERED_CONTROL_PLANE } from '../core/tokens.ts';
import { candidateNodes } from './volume-checks.ts';

/** Slightly above the time for which a node lists tags. */
const TIMEOUT_MS = 12_000;
/** Failures expire sooner, because the user may be pushing the image. */
const CACHE_MS = { success: 30_000, failure: 5_000 } as const;
const CACHE_ENTRIES_MAX = 200;
const CONCURRENCY_PER_REGISTRY = 4;
const PENDING_MAX = 64;
/** The limit of a request to a node. */
const CREDENTIALS_MAX = 10;

type Query = 'resolveImage' | 'imageTags' | 'imageSignatures';

/** Whose credentials a request uses. */
export interface Puller {
  /** Empty if the service does not exist yet. */
  readonly serviceId: string;
  /** If absent, that of the service. */
  readonly project?: string | undefined;
  /** Credentials that are not stored yet. */
  readonly credentials?: RegistryCredentials | undefined;
}

interface Entry {
  readonly response: Promise<unknown>;
  expiresAtMs: number;
}

interface RegistryQueue {
  readonly limit: Limiter;
  pending: number;
}

/** Returns the node that queries registries for a service, or undefined if none is ready. */
export function queryNodeOf(tx: ReadTx, serviceId: string): string | undefined {
  return candidateNodes(tx, serviceId)[0];
}

/** Queries registries through a node, with the credentials that a task would use, a cache and a concurrency limit. */
@Injectable()
export class RegistryQueries {
  readonly #cache = new Map<string, Entry>();
  /** One queue per registry, so that an unreachable one does not delay the others. */
  readonly #queues = new Map<string, RegistryQueue>();
  #pending = 0;

  constructor(
    @Inject(UNFILTERED_CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(HostsService) private readonly hosts: HostsService,
  ) {}

  /** @throws SwarmError from the registry, such as `not_found`, or `unavailable` if no node can query it. */
  async digest(image: string, puller: Puller): Promise<string> {
    return (await this.#cached('resolveImage', image, puller)).digest;
  }

  /** It is not cached, because the credentials may be new. @throws as `digest` does. */
  async assertReadable(image: string, puller: Puller): Promise<void> {
    await this.#enqueue('resolveImage', image, puller);
  }

  /** Lists the tags of an image's repository, newest versions first. @throws as `digest` does. */
  tags(image: string, puller: Puller): Promise<HostResponse<'imageTags'>> {
    const { registry, repository } = imageRepositoryOf(image);
    return this.#cached('imageTags', `${registry}/${repository}`, puller);
  }

  /** It is not cached, because a pipeline deploys an image directly after it has signed it. @throws as `digest` does. */
  signatures(image: string, puller: Puller): Promise<HostResponse<'imageSignatures'>> {
    return this.#enqueue('imageSignatures', image, puller) as Promise<HostResponse<'imageSignatures'>>;
  }

  #cached<Q extends Query>(ask: Q, image: string, puller: Puller): Promise<HostResponse<Q>> {
    // Changed credentials have a new ID, so they take effect at once.
    const logins = this.hosts.view((tx) => credentialsFor(completeState(tx), { ...puller, image }));
    const key = [ask, image, ...logins.map(({ id }) => id)].join(' ');
    const nowMs = performance.now();
    for (const [other, { expiresAtMs }] of this.#cache) {
      if (expiresAtMs <= nowMs || (this.#cache.size > CACHE_ENTRIES_MAX && expiresAtMs !== Infinity)) {
        this.#cache.delete(other);
      }
    }
    const entry = this.#cache.get(key) ?? this.#store(key, this.#enqueue(ask, image, puller));
    return entry.response as Promise<HostResponse<Q>>;
  }

  #store(key: string, response: Promise<unknown>): Entry {
    const entry = { response, expiresAtMs: Infinity };
    const expireIn = (ms: number) => (): void => {
      entry.expiresAtMs = performance.now() + ms;
    };
    response.then(expireIn(CACHE_MS.success), expireIn(CACHE_MS.failure));
    this.#cache.set(key, entry);
    return entry;
  }

  async #enqueue(ask: Query, image: string, puller: Puller): Promise<unknown> {
    if (this.#pending >= PENDING_MAX) {
      throw new SwarmError('resource_exhausted', 'too many registry requests are in progress');
    }
    const { registry } = imageRepositoryOf(image);
    const queue = this.#queues.get(registry) ?? {
      limit: limitConcurrency(CONCURRENCY_PER_REGISTRY),
      pending: 0,
    };
    this.#queues.set(registry, queue);
    queue.pending += 1;
    this.#pending += 1;
    const deadlineMs = performance.now() + TIMEOUT_MS;
    try {
      return await queue.limit(() => this.#send(ask, image, puller, deadlineMs));
    } finally {
      this.#pending -= 1;
      queue.pending -= 1;
      if (queue.pending === 0) {
        this.#queues.delete(registry);
      }
    }
  }

  async #send(ask: Query, image: string, puller: Puller, deadlineMs: number): Promise<unknown> {
    const nodeId = this.hosts.view((tx) => queryNodeOf(tx, puller.serviceId));
    if (nodeId === undefined) {
      throw new SwarmError('unavailable', 'no node is ready to query the registry');
    }
    const stored = await this.controlPlane.logins.credentialsOf(puller.serviceId, image, puller.project);
    const logins =
      puller.credentials === undefined
        ? stored
        : [puller.credentials, ...stored.slice(0, CREDENTIALS_MAX - 1)];
    const timeout = new SwarmError(
      'deadline_exceeded',
      `the registry ${imageRepositoryOf(image).registry} did not respond in time`,
    );
    const remainingMs = deadlineMs - performance.now();
    if (remainingMs <= 0) {
      throw timeout;
    }
    return this.hosts.send(nodeId, { ask, image, logins }, remainingMs).catch((error: unknown) => {
      throw isSwarmError(error, 'deadline_exceeded') ? timeout : error;
    });
  }
}

/** Whether a registry rejected a request for missing or wrong credentials. */
export function isAccessDenied(error: unknown): boolean {
  return isSwarmError(error, 'unauthenticated') || isSwarmError(error, 'permission_denied');
}

/** Registries such as Docker Hub also deny access to a repository that does not exist. */
export function accessDeniedMessage(image: string): string {
  const { registry } = imageRepositoryOf(image);
  return `the registry ${registry} denied access; check the name, or store credentials with "swarm registry login ${registry}"`;
}
