import { Controller, Inject } from '@nestjs/common';

import type { RequestOf, ResponseOf } from '@skep/contract';
import { unwrapNodeError, type StreamItem } from '@skep/controlplane';
import { SwarmError, defined } from '@skep/kernel';
import type { HostRequest } from '@skep/wire';

import { HostsService } from '../../agents/hosts.service.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import { isAny, toPage } from '../../request/list.ts';
import type { Caller } from '../../request/request-context.ts';
import { kindOf, toContainerView } from './host-views.ts';
import { seesContainer } from './visible-objects.ts';

const TAIL_DEFAULT = 100;
const LOGS_MS = 10_000;

type ActionResponse = ResponseOf<'startContainer'>;
type Lines = ResponseOf<'getContainerLogs'>['lines'];

/** REST endpoints for the containers of hosts. Task containers are read-only, because their services manage them. */
@Controller()
export class ContainersController {
  constructor(@Inject(HostsService) private readonly hosts: HostsService) {}

  @Handles('listContainers')
  async list(@Input() { query }: RequestOf<'listContainers'>): Promise<ResponseOf<'listContainers'>> {
    const { responses, missing } = await this.hosts.queryAll(query.node, { ask: 'containers' });
    const containers = responses
      .flatMap(({ at, response }) =>
        this.hosts
          .view((tx) => response.filter((each) => seesContainer(tx, each)))
          .map((container) => toContainerView(at, container)),
      )
      .filter(
        (container) =>
          isAny(query.state, (state) => container.state === state) &&
          (query.kind === undefined || kindOf(container) === query.kind),
      );
    const page = toPage(containers, query, (container) => ({
      ...container,
      sortKey: `${container.name}\0${container.node}`,
    }));
    return { ...page, rev: this.hosts.view((tx) => tx.logIndex), missing };
  }

  @Handles('startContainer')
  start(
    @Input() { params, query }: RequestOf<'startContainer'>,
    @From() caller: Caller,
  ): Promise<ActionResponse> {
    return this.#change(caller, query.node, { ask: 'startContainer', ...params });
  }

  @Handles('stopContainer')
  stop(
    @Input() { params, query, body }: RequestOf<'stopContainer'>,
    @From() caller: Caller,
  ): Promise<ActionResponse> {
    return this.#change(caller, query.node, { ask: 'stopContainer', ...params, ...body });
  }

  @Handles('restartContainer')
  restart(
    @Input() { params, query, body }: RequestOf<'restartContainer'>,
    @From() caller: Caller,
  ): Promise<ActionResponse> {
    return this.#change(caller, query.node, { ask: 'restartContainer', ...params, ...body });
  }

  @Handles('removeContainer')
  remove(
    @Input() { params, query }: RequestOf<'removeContainer'>,
    @From() caller: Caller,
  ): Promise<ActionResponse> {
    const { node, force = false, volumes = false } = query;
    return this.#change(caller, node, { ask: 'removeContainer', ...params, force, withVolumes: volumes });
  }

  @Handles('getContainerLogs')
  async logs(
    @Input() { params, query }: RequestOf<'getContainerLogs'>,
  ): Promise<ResponseOf<'getContainerLogs'>> {
    const { nodeId } = this.hosts.resolveNode(query.node);
    const { tail = TAIL_DEFAULT, sinceMs, untilMs } = query;
    const channel = await this.hosts.client.open(
      nodeId,
      defined({
        kind: 'containerLogs',
        container: params.container,
        follow: false,
        tail,
        stdout: true,
        stderr: true,
        sinceMs,
        untilMs,
      }),
    );
    const lines: Lines = [];
    await new Promise<void>((resolve, reject) => {
      const timer = setTimeout(() => {
        channel.close();
        reject(new SwarmError('deadline_exceeded', 'the request to the node timed out'));
      }, LOGS_MS);
      channel.onClose((error) => {
        clearTimeout(timer);
        if (error === undefined) {
          resolve();
        } else {
          reject(unwrapNodeError(error));
        }
      });
      channel.onItem((item: StreamItem) => {
        if (item.type === 'lines') {
          lines.push(...item.lines);
        }
      });
    });
    return { lines };
  }

  async #change(
    caller: Caller,
    node: string,
    request: Extract<HostRequest, { readonly container: string }>,
  ): Promise<ActionResponse> {
    const host = this.hosts.resolveNode(node);
    await this.hosts.send(host.nodeId, request);
    const { container } = request;
    await this.hosts.audit(caller, host, {
      action: `container.${request.ask.replace('Container', '')}`,
      target: { kind: 'container', name: container },
    });
    return { ...host, container };
  }
}
