import { Inject, Injectable } from '@nestjs/common';
import type { ControlPlane } from '@skep/controlplane';
import type { RedeployImages } from '@skep/controlplane/redeploy';
import { SwarmError, isSwarmError } from '@skep/kernel';
import { pinnedDigestOf, type Service } from '@skep/model';
import type { RunningImages } from '@skep/orchestrator/features/redeploy/redeploy';

import { HostsService, unavailableReason } from '../../agents/hosts.service.ts';
import { UNFILTERED_CONTROL_PLANE } from '../../core/tokens.ts';
import { ImageProvenance } from '../../planning/image-provenance.ts';
import { RegistryQueries } from '../../planning/registry-queries.ts';
import { isRunByAll } from '../services/image-tag.ts';
import { RESOLVE_MS, resolverNodeOf } from '../services/image-updater.ts';

/** Resolves tags for redeploys, with the image inventories and the registry clients of the nodes. */
@Injectable()
export class TagResolver implements RedeployImages {
  constructor(
    @Inject(UNFILTERED_CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(HostsService) private readonly hosts: HostsService,
    @Inject(ImageProvenance) private readonly provenance: ImageProvenance,
    @Inject(RegistryQueries) private readonly registries: RegistryQueries,
  ) {}

  verify({ spec }: Service, image: string): ReturnType<ImageProvenance['verify']> {
    return this.provenance.verify(spec.name, image);
  }

  async originOf(service: Service, tag: string): ReturnType<RedeployImages['originOf']> {
    const { images } = this.controlPlane;
    const { image } = service.spec.task.container;
    await images.settle([tag]);
    const isLocal = this.controlPlane.view((tx) => images.sourceOf(tx, tag) === 'nodes');
    // Nobody reads a warning here, so a local build must not take over a service that runs the registry's images.
    if (isLocal && images.runsFromRegistry(service, tag) && (await this.#isInRegistry(service, tag))) {
      return { type: 'registry' };
    }
    return this.controlPlane.view((tx) => {
      const digest = pinnedDigestOf(images.pinned(tx, tag, image));
      if (digest !== undefined) {
        return { type: 'nodes', digest };
      }
      const source = images.sourceOf(tx, tag);
      if (source === 'nodes') {
        throw new SwarmError(
          'failed_precondition',
          `${tag} exists only on nodes and has no digest that all nodes can run; push it to a registry, or copy one build to all nodes: swarm image push --from NODE --all-nodes ${tag}`,
        );
      }
      return { type: source };
    });
  }

  async registryDigest(service: Service, tag: string): Promise<string> {
    const resolverNode = this.controlPlane.view((tx) => resolverNodeOf(tx, service.id));
    if (resolverNode === undefined) {
      throw new SwarmError('unavailable', 'no node is ready to query the registry');
    }
    try {
      const logins = await this.controlPlane.logins.credentialsOf(service.id, tag);
      const request = { ask: 'resolveImage', image: tag, logins } as const;
      return (await this.hosts.send(resolverNode, request, RESOLVE_MS)).digest;
    } catch (error) {
      throw isSwarmError(error) ? registryError(tag, error) : error;
    }
  }

  async registryTags({ id }: Service, tag: string): Promise<readonly string[]> {
    try {
      return (await this.registries.tags(tag, { serviceId: id })).tags;
    } catch (error) {
      throw isSwarmError(error) ? registryError(`the versions of ${tag}`, error) : error;
    }
  }

  async #isInRegistry(service: Service, tag: string): Promise<boolean> {
    try {
      await this.registryDigest(service, tag);
      return true;
    } catch (error) {
      if (isSwarmError(error, 'not_found')) {
        return false;
      }
      throw error;
    }
  }

  async compareTasks({ id }: Service, digest: string): Promise<RunningImages | undefined> {
    const tasks = this.controlPlane.view((tx) =>
      tx.tasksByService(id).flatMap(({ id: taskId, nodeId = '', status }) => {
        const node = status.state === 'running' ? tx.get('node', nodeId) : undefined;
        return node === undefined || unavailableReason(node) !== undefined ? [] : [{ taskId, nodeId }];
      }),
    );
    if (tasks.length === 0) {
      return undefined;
    }
    const nodeIds = tasks.map(({ nodeId }) => nodeId);
    const { responses, missing } = await this.hosts.queryAll(nodeIds, { ask: 'images' });
    if (missing[0] !== undefined) {
      const { node, reason } = missing[0];
      throw new SwarmError('unavailable', `failed to list the images of node ${node}: ${reason}`);
    }
    const images = responses.flatMap(({ response }) => response);
    const taskIds = tasks.map(({ taskId }) => taskId);
    return { isCurrent: isRunByAll(images, digest, taskIds) };
  }
}

/** A registry's 401 or 403 gets another code, because the caller would take it for a wrong webhook secret. */
function registryError(tag: string, error: SwarmError): SwarmError {
  const message = `failed to resolve ${tag}: ${error.message}`;
  return error.code === 'unauthenticated' || error.code === 'permission_denied'
    ? new SwarmError(
        'failed_precondition',
        `${message}; check the image name, or store credentials with "swarm registry login"`,
        { cause: error },
      )
    : new SwarmError(error.code, message, { cause: error });
}
