import { Controller, Inject } from '@nestjs/common';

import type { RequestOf, ResponseOf } from '@skep/contract';
import { SwarmError, toErrorRecord } from '@skep/kernel';
import { completeState, hideNames } from '@skep/store';

import { HostsService, type NodeRef } from '../../agents/hosts.service.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import { toPage } from '../../request/list.ts';
import type { Caller } from '../../request/request-context.ts';
import { toImageViews } from './host-views.ts';
import { ANY_NODE, exactImage, type ExactImage } from './image-resolution.ts';
import { imageNeeds, isDeletedBy } from './prune-needs.ts';
import { visibleImage } from './visible-objects.ts';

@Controller()
export class ImagesController {
  constructor(@Inject(HostsService) private readonly hosts: HostsService) {}

  @Handles('listImages')
  async list(@Input() { query }: RequestOf<'listImages'>): Promise<ResponseOf<'listImages'>> {
    const { responses, missing } = await this.hosts.queryAll(query.node, { ask: 'images' });
    return this.hosts.view((tx) => {
      const images = toImageViews(completeState(tx), responses)
        .flatMap((image) => visibleImage(tx, image))
        .filter(({ isUnused }) => query.unused === undefined || query.unused === isUnused);
      const page = toPage(images, query, ({ id, tags, digests, labels }) => ({
        id,
        name: tags[0] ?? digests[0] ?? id,
        labels,
      }));
      return { ...page, rev: tx.logIndex, missing };
    });
  }

  @Handles('pullImage')
  async pull(
    @Input() { body }: RequestOf<'pullImage'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'pullImage'>> {
    const { image } = body;
    const targetNodes = this.#resolveNodes(body.nodes);
    const requested = body.from === undefined ? { image } : await this.#imageOf(body.from, image);
    const logins = this.hosts.credentialsFor(image);
    const nodes = await Promise.all(
      targetNodes.map(async (node) => {
        try {
          const response = await this.hosts.send(node.nodeId, { ask: 'pullImage', ...requested, logins });
          if (response.isDone) {
            await this.hosts.audit(caller, node, { action: 'image.pull', target: targetOf(image) });
          }
          return { ...node, ...response };
        } catch (error) {
          return { ...node, isDone: true, status: 'Failed', error: toNodeError(error) };
        }
      }),
    );
    return { nodes };
  }

  @Handles('removeImage')
  async remove(
    @Input() { params, query }: RequestOf<'removeImage'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'removeImage'>> {
    const { image } = params;
    const { force = false } = query;
    const targetNodes = this.#resolveNodes(query.node);
    const errors = force ? undefined : await this.#lastCopies(image, targetNodes);
    const nodes = await Promise.all(
      targetNodes.map(async (node) => {
        try {
          const denial = errors?.get(node.nodeId);
          if (denial !== undefined) {
            throw denial;
          }
          await this.hosts.send(node.nodeId, { ask: 'removeImage', image, force });
          await this.hosts.audit(caller, node, { action: 'image.remove', target: targetOf(image) });
          return node;
        } catch (error) {
          const nodeError = toNodeError(error);
          // Without a node filter, nodes that lack the image are not reported.
          return query.node === undefined && nodeError.code === 'not_found'
            ? undefined
            : { ...node, error: nodeError };
        }
      }),
    );
    return { nodes: nodes.filter((result) => result !== undefined) };
  }

  /** The error for each node on which a removal could delete the last copy of an image that is needed. */
  async #lastCopies(ref: string, targetNodes: readonly NodeRef[]): Promise<ReadonlyMap<string, SwarmError>> {
    const targets = targetNodes.map(({ nodeId }) => nodeId);
    const { responses, missing } = await this.hosts.queryAll(targets, { ask: 'images' });
    const needOf = this.hosts.viewAll(imageNeeds);
    const needed = responses.flatMap(({ at, response }) =>
      response.flatMap((image) => {
        const need = isDeletedBy(image, ref) ? needOf(image) : undefined;
        return need === undefined ? [] : [{ nodeId: at.nodeId, id: image.id, need }];
      }),
    );
    const all =
      needed.length === 0 ? [] : (await this.hosts.queryAll(undefined, { ask: 'images' })).responses;
    const remaining = new Set(
      all.flatMap(({ at, response }) =>
        response
          .filter((each) => !targets.includes(at.nodeId) || !isDeletedBy(each, ref))
          .map(({ id }) => id),
      ),
    );
    const errors = new Map<string, SwarmError>();
    for (const { nodeId, reason } of missing.filter(({ code }) => code === 'timeout')) {
      errors.set(nodeId, new SwarmError('deadline_exceeded', reason));
    }
    for (const { nodeId, need } of needed.filter(({ id }) => !remaining.has(id))) {
      const message = `${this.hosts.view((tx) => hideNames(tx, need))} needs ${ref}, and no registry or other node has it (must be forced)`;
      errors.set(nodeId, new SwarmError('failed_precondition', message));
    }
    return errors;
  }

  /** Resolves the image of one node, or of any, to a digest reference. @throws SwarmError as `exactImage` does. */
  async #imageOf(from: string, image: string): Promise<ExactImage> {
    const { responses, missing } = await this.hosts.queryAll(from === ANY_NODE ? undefined : [from], {
      ask: 'images',
    });
    const [unreachable] = missing;
    if (from !== ANY_NODE && unreachable !== undefined) {
      throw new SwarmError(
        'unavailable',
        `${unreachable.node} cannot provide ${image}: ${unreachable.reason}`,
      );
    }
    return exactImage(image, responses);
  }

  #resolveNodes(refs: readonly string[] | undefined): NodeRef[] {
    const requested =
      refs ??
      this.hosts.view((tx) =>
        tx
          .list('node')
          .filter(({ status }) => status.state === 'ready')
          .map(({ id }) => id),
      );
    return [
      ...new Map(
        requested.map((ref) => this.hosts.resolveNode(ref)).map((node) => [node.nodeId, node]),
      ).values(),
    ];
  }
}

const targetOf = (name: string): { kind: string; name: string } => ({
  kind: 'image',
  name: name.slice(0, 256),
});

function toNodeError(error: unknown): { code: string; message: string } {
  const { code, message } = toErrorRecord(error);
  return { code, message };
}
