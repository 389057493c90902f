import { Inject, Injectable } from '@nestjs/common';

import { isDeepEqual } from '@skep/kernel';
import type { Service, ServiceSpec } from '@skep/model';
import { withImage } from '@skep/orchestrator/control/service';
import type { ReadTx } from '@skep/store';

import { HostsService } from '../../agents/hosts.service.ts';
import { digestOf, tagOf } from './image-tag.ts';
import { ImageUpdater, resolverNodeOf } from './image-updater.ts';

/** A rollback is urgent, so it proceeds without the digest after this time. */
const QUERY_TIMEOUT_MS = 2_000;

/** A previous spec of a service, and the version number that its tasks carry. */
interface Version {
  readonly spec: ServiceSpec;
  readonly specVersion: number;
}

/**
 * Finds the image that a previous version of a service ran. Its tag may have moved since, often to the image that is
 * being rolled back. Nodes report the digest as long as they keep the version's last containers.
 */
@Injectable()
export class RollbackImages {
  constructor(
    @Inject(HostsService) private readonly hosts: HostsService,
    @Inject(ImageUpdater) private readonly imageUpdater: ImageUpdater,
  ) {}

  /**
   * Returns the version's spec, pinned to the digest that ran if the tag has moved. Otherwise the spec is unchanged, so
   * that tasks which still run it are not replaced.
   */
  async pinned(service: Service, version: Version): Promise<ServiceSpec> {
    const { spec } = version;
    const { container } = spec.task;
    const tag = tagOf(container.image);
    if (tag === undefined || container.image.includes('@') || isDeepEqual(spec.task, service.spec.task)) {
      return spec;
    }
    const { tasks, resolverNode } = this.hosts.view((tx) => ({
      tasks: tasksOf(tx, service.id, version),
      resolverNode: resolverNodeOf(tx, service.id),
    }));
    if (tasks.length === 0 || resolverNode === undefined) {
      return spec;
    }
    const [ran, current] = await Promise.all([
      this.#digestThatRan(tasks),
      this.imageUpdater
        .resolveDigest({ service, tag, resolverNode }, QUERY_TIMEOUT_MS)
        .catch(() => undefined),
    ]);
    return ran === undefined || current === undefined || ran === current
      ? spec
      : withImage(spec, `${tag}@${ran}`);
  }

  async #digestThatRan(tasks: readonly PastTask[]): Promise<string | undefined> {
    const nodes = [...new Set(tasks.map(({ nodeId }) => nodeId))];
    const { responses } = await this.hosts.queryAll(nodes, { ask: 'images' }, QUERY_TIMEOUT_MS);
    return digestOf(
      responses.flatMap(({ response }) => response),
      tasks.map(({ id }) => id),
    );
  }
}

interface PastTask {
  readonly id: string;
  readonly nodeId: string;
  readonly specVersion: number;
}

/** Returns the tasks of a version. A version that was updated in place kept the tasks of the previous one. */
function tasksOf(tx: ReadTx, serviceId: string, { spec, specVersion }: Version): readonly PastTask[] {
  const { image } = spec.task.container;
  const tasks = tx
    .tasksByService(serviceId)
    .filter((task) => task.specVersion <= specVersion && task.spec.container.image === image)
    .flatMap(({ id, nodeId, specVersion: taskVersion }) =>
      nodeId === undefined || tx.get('node', nodeId) === undefined
        ? []
        : [{ id, nodeId, specVersion: taskVersion }],
    );
  const latest = Math.max(...tasks.map((task) => task.specVersion));
  return tasks.filter((task) => task.specVersion === latest);
}
