import { Inject, Injectable } from '@nestjs/common';

import { isDeepEqual } from '@skep/kernel';
import type { Service, ServiceSpec } from '@skep/model';
import type { ReadTx } from '@skep/store';

import { HostsService } from '../../agents/hosts.service.ts';
import { digestOf, tagOf } from './image-tag.ts';
import { NewerImages, askerOf } from './newer-images.ts';

/** Whoever goes back is in a hurry: what is not known by then is left out. */
const ASK_MS = 2_000;

/** A version that a service had: the spec, and the number by which its tasks know it. */
interface Version {
  readonly spec: ServiceSpec;
  readonly specVersion: number;
}

/**
 * Tells which image a former version ran. Its tag may lead to another one by now: often to the very image that somebody
 * wants to get away from. The nodes know, as long as they keep the version's last containers.
 */
@Injectable()
export class PastImages {
  constructor(
    @Inject(HostsService) private readonly hosts: HostsService,
    @Inject(NewerImages) private readonly newerImages: NewerImages,
  ) {}

  /**
   * The version's spec, with the digest that ran where the tag has moved since. Else it stays as it is, so that tasks
   * which still run it are left alone.
   */
  async pinned(service: Service, version: Version): Promise<ServiceSpec> {
    const { spec } = version;
    const { container } = spec.task;
    const tag = tagOf(container.image);
    if (tag === undefined || container.image.includes('@') || isDeepEqual(spec.task, service.spec.task)) {
      return spec;
    }
    const { tasks, asker } = this.hosts.view((tx) => ({
      tasks: tasksOf(tx, service.id, version),
      asker: askerOf(tx, service.id),
    }));
    if (tasks.length === 0 || asker === undefined) {
      return spec;
    }
    const [ran, now] = await Promise.all([
      this.#digestThatRan(tasks),
      this.newerImages.digestNow({ service, tag, asker }, ASK_MS).catch(() => undefined),
    ]);
    return ran === undefined || now === undefined || ran === now
      ? spec
      : { ...spec, task: { ...spec.task, container: { ...container, image: `${tag}@${ran}` } } };
  }

  async #digestThatRan(tasks: readonly PastTask[]): Promise<string | undefined> {
    const nodes = [...new Set(tasks.map(({ nodeId }) => nodeId))];
    const { responses } = await this.hosts.queryAll(nodes, { ask: 'images' }, ASK_MS);
    return digestOf(
      responses.flatMap(({ answer }) => answer),
      tasks.map(({ id }) => id),
    );
  }
}

interface PastTask {
  readonly id: string;
  readonly nodeId: string;
  readonly specVersion: number;
}

/** Tasks of a version. One that changed in place has none of its own: it kept those of the version before. */
function tasksOf(tx: ReadTx, serviceId: string, { spec, specVersion }: Version): readonly PastTask[] {
  const { image } = spec.task.container;
  const tasks = tx
    .tasksByService(serviceId)
    .filter((task) => task.specVersion <= specVersion && task.spec.container.image === image)
    .flatMap(({ id, nodeId, specVersion: own }) =>
      nodeId === undefined || tx.get('node', nodeId) === undefined ? [] : [{ id, nodeId, specVersion: own }],
    );
  const latest = Math.max(...tasks.map((task) => task.specVersion));
  return tasks.filter((task) => task.specVersion === latest);
}
