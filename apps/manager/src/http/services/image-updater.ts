import { Inject, Injectable } from '@nestjs/common';
import type { RequestOf, ResponseOf } from '@skep/contract';
import { coded } from '@skep/controlplane/audit';
import { SwarmError } from '@skep/kernel';
import { taggedNameOf, type Service, type Task } from '@skep/model';
import { resolveService } from '@skep/orchestrator/core/commands/resolve';
import { withImage } from '@skep/orchestrator/features/services/service';
import type { ReadTx } from '@skep/store';

import { HostsService, unavailableReason } from '../../agents/hosts.service.ts';
import { ImagePins } from '../../planning/image-pins.ts';
import type { Caller } from '../../request/request-context.ts';
import { isRunByAll } from './image-tag.ts';
import { ServicesService } from './services.service.ts';

/** Leaves time to query the service's nodes before a follower's request to the leader times out. */
export const RESOLVE_MS = 15_000;

interface PullTarget {
  readonly service: Service;
  readonly tag: string;
  readonly runningTasks: readonly string[];
  readonly taskNodes: readonly string[];
  /**
   * The node that queries the registry. A node that runs the service is preferred, because it can reach the registry.
   */
  readonly resolverNode: string;
}

/**
 * Updates a service to the image that its tag currently refers to, in the registry or, for local builds, on the nodes.
 */
@Injectable()
export class ImageUpdater {
  constructor(
    @Inject(HostsService) private readonly hosts: HostsService,
    @Inject(ServicesService) private readonly services: ServicesService,
    @Inject(ImagePins) private readonly pins: ImagePins,
  ) {}

  /** @throws SwarmError `failed_precondition` for an image without a tag, or if no node can query the registry. */
  async pull(
    target: { readonly ref: string; readonly query: RequestOf<'pullService'>['query'] },
    caller: Caller,
  ): Promise<ResponseOf<'pullService'>> {
    const { service, tag, resolverNode, ...tasks } = this.hosts.view((tx) => find(tx, target.ref));
    const hidden = await this.pins.hiddenImage(tag, service);
    const notes =
      hidden === undefined
        ? []
        : [
            `a local build also has the tag ${tag}; the registry's image is used. To run the build: swarm service update --image ${tag} ${service.spec.name}`,
          ];
    const image =
      hidden ??
      this.pins.latestBuild(tag) ??
      `${tag}@${await this.resolveDigest({ service, tag, resolverNode })}`;
    const digest = image.slice(image.indexOf('@') + 1);
    if (await this.#isCurrent(service, digest, tasks)) {
      return {
        rev: this.hosts.view((tx) => tx.logIndex),
        item: this.services.get(service.id),
        isNewer: false,
        ...(notes.length > 0 && { warnings: notes }),
        image,
      };
    }
    const changed = await this.services.replace(
      {
        ref: service.id,
        query: target.query,
        detail: coded('pulled'),
        toSpec: (spec) => {
          if (taggedNameOf(spec.task.container.image) !== tag) {
            throw new SwarmError(
              'version_conflict',
              `the image of service ${spec.name} changed during the request; try again`,
            );
          }
          return withImage(spec, image);
        },
      },
      caller,
    );
    const warnings = [...notes, ...(changed.warnings ?? [])];
    return { ...changed, ...(warnings.length > 0 && { warnings }), isNewer: true, image };
  }

  /** Resolves a tag in the registry. @throws the SwarmError that the node returns. */
  async resolveDigest(
    { service, tag, resolverNode }: Pick<PullTarget, 'service' | 'tag' | 'resolverNode'>,
    timeoutMs = RESOLVE_MS,
  ): Promise<string> {
    const logins = this.hosts.credentialsFor(tag, service.id);
    const request = { ask: 'resolveImage', image: tag, logins } as const;
    const { digest } = await this.hosts.send(resolverNode, request, timeoutMs);
    return digest;
  }

  /** A tag does not identify the image that the tasks were started from, so their nodes are queried. */
  async #isCurrent(
    { spec }: Service,
    digest: string,
    { runningTasks, taskNodes }: Pick<PullTarget, 'runningTasks' | 'taskNodes'>,
  ): Promise<boolean> {
    const { image } = spec.task.container;
    if (image.includes('@') || runningTasks.length === 0) {
      return image.endsWith(`@${digest}`);
    }
    const { responses } = await this.hosts.queryAll(taskNodes, { ask: 'images' });
    return isRunByAll(
      responses.flatMap(({ response }) => response),
      digest,
      runningTasks,
    );
  }
}

function find(tx: ReadTx, ref: string): PullTarget {
  const service = resolveService(tx, ref);
  const { image } = service.spec.task.container;
  const tag = taggedNameOf(image);
  if (tag === undefined) {
    throw new SwarmError(
      'failed_precondition',
      `the image of service ${service.spec.name} has a digest but no tag, so there is no newer version to pull; update the service to a tag`,
    );
  }
  const resolverNode = resolverNodeOf(tx, service.id);
  if (resolverNode === undefined) {
    throw new SwarmError('failed_precondition', 'no node is ready to query the registry');
  }
  const running = runningTasksOf(tx, service.id);
  return {
    service,
    tag,
    runningTasks: running.map(({ id }) => id),
    taskNodes: nodesOf(running),
    resolverNode,
  };
}

/** Returns the node that queries the registry for a service, or undefined if none is ready. */
export function resolverNodeOf(tx: ReadTx, serviceId: string): string | undefined {
  const taskNodes = nodesOf(runningTasksOf(tx, serviceId));
  const available = tx
    .list('node')
    .filter((node) => unavailableReason(node) === undefined)
    .map(({ id }) => id);
  return available.find((id) => taskNodes.includes(id)) ?? available[0];
}

function runningTasksOf(tx: ReadTx, serviceId: string): readonly Task[] {
  return tx.tasksByService(serviceId).filter(({ status }) => status.state === 'running');
}

function nodesOf(tasks: readonly Task[]): readonly string[] {
  return [...new Set(tasks.flatMap(({ nodeId }) => nodeId ?? []))];
}
