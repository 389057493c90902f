import { Controller, Inject } from '@nestjs/common';
import type { MissingNode, Permission, PruneItem, RequestOf, ResponseOf } from '@skep/contract';
import { coded } from '@skep/controlplane/audit';
import { SwarmError, toErrorRecord } from '@skep/kernel';
import { imagesOf, volumeIdOf, liveSpecs } from '@skep/model';
import { volumeNeeds } from '@skep/orchestrator';
import { notFound } from '@skep/orchestrator/core/commands/resolve';
import { canSee, hideNames } from '@skep/store';
import type { HostResponse, HostRequest } from '@skep/wire';

import { assertPermission } from '../../access/authorization.ts';
import { HOST_WORK_MS, HostsService, type NodeRef } from '../../agents/hosts.service.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import type { Caller } from '../../request/request-context.ts';
import { diskUsageOf } from './disk-usage.ts';
import { historyTaskIds, pruneImageNeeds } from './prune-needs.ts';
import { isLocalOnly, planPruneOf, type HostContent, type PruneOptions } from './prune-plan.ts';
import { seesPruneItem } from './visible-objects.ts';

/** The kinds of a request that names none. */
const DEFAULT_KINDS = ['container', 'image', 'volume'] as const;
/** In removal order. */
const KINDS = [...DEFAULT_KINDS, 'buildCache', 'logs'] as const;
const PERMISSIONS: Readonly<Record<PruneItem['kind'], Permission>> = {
  container: 'container.write',
  image: 'image.write',
  volume: 'volume.write',
  buildCache: 'image.write',
  logs: 'container.write',
};
/** No removal starts with less time left. The item remains for the next request. */
const BEGIN_MS_MIN = 10_000;

type Item = RequestOf<'pruneHosts'>['body']['items'][number];
type Result = ResponseOf<'pruneHosts'>['items'][number];

interface Inventory {
  readonly nodes: readonly { readonly at: NodeRef; readonly content: HostContent }[];
  readonly missing: MissingNode[];
}

/** A node, and the deadline and options for the removals on it. */
interface Work {
  readonly nodeId: string;
  readonly endMs: number;
  readonly force: boolean;
}

/**
 * Reports disk usage, and finds and removes unused objects. It removes only the items that the client sends from a plan.
 */
@Controller()
export class PruneController {
  constructor(@Inject(HostsService) private readonly hosts: HostsService) {}

  @Handles('getDiskUsage')
  async diskUsage(@Input() { query }: RequestOf<'getDiskUsage'>): Promise<ResponseOf<'getDiskUsage'>> {
    const { nodes, missing } = await this.#collect(query.node, KINDS);
    const options = { ...this.#protections(), kinds: KINDS, withNamed: true };
    const items = nodes.flatMap(({ at, content }) =>
      diskUsageOf(at, content, planPruneOf(at, content, options)),
    );
    return { items, missing };
  }

  @Handles('planPrune')
  async plan(@Input() { query }: RequestOf<'planPrune'>): Promise<ResponseOf<'planPrune'>> {
    const kinds = query.kind ?? DEFAULT_KINDS;
    const { nodes, missing } = await this.#collect(query.node, kinds);
    const options = {
      ...this.#protections(),
      kinds,
      withNamed: query.named === true,
      keepLocalImages: query.keepLocalImages !== false,
    };
    const planned = nodes.flatMap(({ at, content }) => planPruneOf(at, content, options));
    const items = this.hosts.view((tx) => planned.filter((item) => seesPruneItem(tx, item)));
    return { items, freesBytes: items.reduce((sum, { freesBytes = 0 }) => sum + freesBytes, 0), missing };
  }

  async #collect(
    refs: readonly string[] | undefined,
    kinds: readonly PruneItem['kind'][],
  ): Promise<Inventory> {
    const [containers, images, volumes, usage] = await Promise.all([
      this.hosts.queryAll(refs, { ask: 'containers' }),
      this.hosts.queryAll(refs, { ask: 'images' }),
      this.hosts.queryAll(refs, { ask: 'volumes', measure: kinds.includes('volume') }, HOST_WORK_MS),
      kinds.includes('buildCache') || kinds.includes('logs')
        ? this.hosts.queryAll(refs, { ask: 'diskUsage' }, HOST_WORK_MS)
        : { responses: [], missing: [] },
    ]);
    const missing = new Map(
      [usage, containers, images, volumes]
        .flatMap((responses) => responses.missing)
        .map((one) => [one.nodeId, one]),
    );
    // Skip a node with an incomplete response, or the plan could contain objects that are in use.
    const nodes = containers.responses.flatMap(({ at, response }) => {
      const ofNode = <A>(responses: readonly { at: NodeRef; response: A }[]): A | undefined =>
        responses.find((other) => other.at.nodeId === at.nodeId)?.response;
      const content = {
        containers: response,
        images: ofNode(images.responses) ?? [],
        volumes: ofNode(volumes.responses) ?? [],
        usage: ofNode(usage.responses),
      };
      return missing.has(at.nodeId) ? [] : [{ at, content }];
    });
    return { nodes, missing: [...missing.values()] };
  }

  /** Returns what the cluster needs, which no prune removes. */
  #protections(): Omit<PruneOptions, 'kinds' | 'withNamed'> {
    return {
      imageNeed: this.hosts.viewAll(pruneImageNeeds),
      volumeNeed: this.hosts.viewAll(volumeNeeds),
      historyTaskIds: this.hosts.viewAll(historyTaskIds),
      serviceImages: this.hosts.viewAll((tx) =>
        tx
          .list('service')
          .flatMap(liveSpecs)
          .flatMap(({ task }) => imagesOf(task.container)),
      ),
    };
  }

  @Handles('pruneHosts')
  async prune(
    @Input() { body }: RequestOf<'pruneHosts'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'pruneHosts'>> {
    for (const kind of new Set(body.items.map((item) => item.kind))) {
      this.hosts.view((tx) => assertPermission(tx, caller.principal, PERMISSIONS[kind]));
    }
    const endMs = performance.now() + HOST_WORK_MS;
    // An unknown node fails the request before anything is removed on other nodes.
    const byNode = [...Map.groupBy(body.items, ({ nodeId }) => nodeId)].map(([nodeId, items]) => ({
      node: this.hosts.resolveNode(nodeId),
      items,
    }));
    const results = await Promise.all(
      byNode.map(async ({ node, items }) => {
        const done: Result[] = [];
        for (const kind of KINDS) {
          for (const item of items.filter((one) => one.kind === kind)) {
            done.push(await this.#remove(caller, node, { item, endMs, force: body.force === true }));
          }
        }
        return done;
      }),
    );
    return { items: results.flat() };
  }

  async #remove(
    caller: Caller,
    node: NodeRef,
    { item: { kind, id }, endMs, force }: Omit<Work, 'nodeId'> & { readonly item: Item },
  ): Promise<Result> {
    const result = { ...node, kind, id };
    try {
      if (endMs - performance.now() < BEGIN_MS_MIN) {
        throw new SwarmError('deadline_exceeded', 'skipped because the request timed out; try again');
      }
      if (kind === 'volume' && !this.hosts.view((tx) => canSee(tx, id))) {
        throw notFound('volume', id);
      }
      await this.#removeUnused({ nodeId: node.nodeId, endMs, force }, { kind, id });
      await this.hosts.audit(caller, node, {
        action: `${kind}.remove`,
        target: { kind, name: id.slice(0, 256) },
        detail: coded('unused'),
      });
      return result;
    } catch (error) {
      const { code, message } = toErrorRecord(error);
      return { ...result, error: { code, message: this.hosts.view((tx) => hideNames(tx, message)) } };
    }
  }

  /** Never forces, so the node rejects an object that has come into use since the plan. */
  async #removeUnused(work: Work, { kind, id }: Pick<Item, 'kind' | 'id'>): Promise<void> {
    switch (kind) {
      case 'container':
        await this.#send(work, { ask: 'removeContainer', container: id, force: false, withVolumes: false });
        return;
      case 'volume':
        await this.#removeVolume(work, id);
        return;
      case 'buildCache':
        await this.#send(work, { ask: 'pruneBuildCache' });
        return;
      case 'logs':
        if (this.hosts.viewAll(historyTaskIds).has(id)) {
          throw new SwarmError('failed_precondition', 'the task is in the task history');
        }
        await this.#send(work, { ask: 'removeRetainedLogs', taskId: id });
        return;
      case 'image':
        await this.#removeImage(work, id);
    }
  }

  async #removeVolume(work: Work, volume: string): Promise<void> {
    const need = this.hosts.viewAll((tx) => {
      const copy = tx.get('volume', volumeIdOf(work.nodeId, volume));
      return volumeNeeds(tx, copy === undefined ? [] : [copy])(work.nodeId, volume);
    });
    if (need !== undefined) {
      throw new SwarmError('failed_precondition', need);
    }
    await this.#send(work, { ask: 'removeVolume', volume });
  }

  /** Removes each tag. The image is deleted with its last tag. */
  async #removeImage(work: Work, id: string): Promise<void> {
    const image = (await this.#send(work, { ask: 'images' })).find((one) => one.id === id);
    if (image === undefined) {
      throw new SwarmError('not_found', 'it no longer exists');
    }
    const [user] = image.usedBy;
    if (user !== undefined) {
      throw new SwarmError('failed_precondition', `it is now in use by container ${user.name}`);
    }
    const need = this.hosts.viewAll(pruneImageNeeds)(image);
    if (need !== undefined) {
      throw new SwarmError('failed_precondition', `${need} needs it`);
    }
    if (!work.force && isLocalOnly(image)) {
      throw new SwarmError('failed_precondition', 'no registry has this image; set "force" to remove it');
    }
    for (const name of image.tags.length === 0 ? [id] : image.tags) {
      await this.#send(work, { ask: 'removeImage', image: name, force: false });
    }
  }

  #send<Q extends HostRequest>({ nodeId, endMs }: Work, request: Q): Promise<HostResponse<Q['ask']>> {
    return this.hosts.send(nodeId, request, Math.max(1, endMs - performance.now()));
  }
}
