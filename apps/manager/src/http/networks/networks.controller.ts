import { Controller, Inject } from '@nestjs/common';
import type { NetworkView, RequestOf, ResponseOf } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { resolveNetwork } from '@skep/orchestrator/core/commands/resolve';
import { createNetwork, removeNetwork } from '@skep/orchestrator/features/networks/network';

import { specTarget } from '../../audit/targets.ts';
import { Writer } from '../../audit/writer.ts';
import { Ids } from '../../core/ids.ts';
import { nodeName } from '../../core/lookup.ts';
import { CONTROL_PLANE } from '../../core/tokens.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import { isAny, isInStack, specFacts, toPage } from '../../request/list.ts';
import type { Caller } from '../../request/request-context.ts';

@Controller()
export class NetworksController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(Ids) private readonly ids: Ids,
  ) {}

  @Handles('listNetworks')
  list(@Input() { query }: RequestOf<'listNetworks'>): ResponseOf<'listNetworks'> {
    const { driver, stack } = query;
    return this.controlPlane.view((tx) => {
      const networks = tx
        .list('network')
        .filter(
          ({ spec, pendingDelete }) =>
            pendingDelete !== true &&
            isAny(driver, (value) => (spec.driver ?? 'overlay') === value) &&
            isInStack(spec, stack),
        );
      const page = toPage(networks, query, specFacts);
      return { ...page, rev: tx.logIndex };
    });
  }

  @Handles('createNetwork')
  async create(
    @Input() { body }: RequestOf<'createNetwork'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'createNetwork'>> {
    const { value, rev } = await this.writer.write(
      caller,
      { action: 'network.create', target: specTarget('network') },
      (tx) => createNetwork(tx, body, this.ids),
    );
    return { rev, item: this.#get(value.id) };
  }

  @Handles('getNetwork')
  get(@Input() { params }: RequestOf<'getNetwork'>): NetworkView {
    return this.#get(params.network);
  }

  @Handles('listNetworkContainers')
  listContainers(
    @Input() { params }: RequestOf<'listNetworkContainers'>,
  ): ResponseOf<'listNetworkContainers'> {
    return this.controlPlane.view((tx) => {
      const { id } = resolveNetwork(tx, params.network);
      const items = tx.list('attachment').flatMap(({ containerId, name, nodeId, isRunning, networks }) => {
        const attachment = networks.find(({ networkId }) => networkId === id);
        const node = tx.get('node', nodeId);
        const on = { nodeId, node: node === undefined ? nodeId : nodeName(node) };
        return attachment === undefined
          ? []
          : [{ id: containerId, name, ...on, addresses: [...attachment.addresses], isRunning }];
      });
      return { items: items.toSorted((a, b) => a.name.localeCompare(b.name)) };
    });
  }

  @Handles('removeNetwork')
  async remove(
    @Input() { params }: RequestOf<'removeNetwork'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'removeNetwork'>> {
    const { rev } = await this.writer.write(
      caller,
      { action: 'network.remove', target: specTarget('network') },
      (tx) => removeNetwork(tx, params.network),
    );
    return { rev };
  }

  #get(ref: string): NetworkView {
    return this.controlPlane.view((tx) => resolveNetwork(tx, ref));
  }
}
