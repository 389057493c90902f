import { Controller, Inject, Req, Res, type StreamableFile } from '@nestjs/common';
import type { Request, Response } from 'express';

import type { RequestOf, ResponseOf } from '@skep/contract';
import { VolumeIndex, assertNotInTransfer } from '@skep/orchestrator';
import { IMPORT_ID_PREFIX } from '@skep/wire';

import { HostsService, type NodeRef } from '../../agents/hosts.service.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import { receiveUpload, sendDownload } from '../../request/file-transfer.ts';
import type { Caller } from '../../request/request-context.ts';

type ImportRequest = Pick<RequestOf<'listVolumeImport'>, 'params' | 'query'>;

interface Import {
  readonly host: NodeRef;
  readonly transferId: string;
  readonly volume: string;
}

@Controller()
export class VolumeImportsController {
  constructor(@Inject(HostsService) private readonly hosts: HostsService) {}

  @Handles('listVolumeImport')
  async list(
    @Input() input: RequestOf<'listVolumeImport'>,
    @Res({ passthrough: true }) response: Response,
  ): Promise<StreamableFile> {
    const { host, ...id } = this.#resolve(input);
    const content = await this.hosts.client.read(host.nodeId, { kind: 'listImport', ...id });
    return sendDownload(response, content, { fileName: id.volume, audit: () => Promise.resolve() });
  }

  @Handles('writeVolumeImport')
  async write(
    @Input() input: RequestOf<'writeVolumeImport'>,
    @From() caller: Caller,
    @Req() request: Request,
  ): Promise<ResponseOf<'writeVolumeImport'>> {
    const { host, ...id } = this.#resolve(input);
    const sizeBytes = await receiveUpload(request, (body) =>
      this.hosts.client.write(host.nodeId, { kind: 'writeImport', ...id }, body),
    );
    return this.#audited(caller, { host, ...id }, `import: staged ${String(sizeBytes)} bytes`);
  }

  @Handles('commitVolumeImport')
  async commit(
    @Input() input: RequestOf<'commitVolumeImport'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'commitVolumeImport'>> {
    const { host, ...id } = this.#resolve(input);
    const { labels, replace = false } = input.body;
    this.hosts.view((tx) => {
      assertNotInTransfer(new VolumeIndex(tx), { name: id.volume, nodeId: host.nodeId });
    });
    await this.hosts.send(host.nodeId, { ask: 'commitVolume', ...id, labels, replace });
    return this.#audited(
      caller,
      { host, ...id },
      replace ? 'import: replaced the data' : 'import: committed',
    );
  }

  @Handles('discardVolumeImport')
  async discard(
    @Input() input: RequestOf<'discardVolumeImport'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'discardVolumeImport'>> {
    const found = this.#resolve(input);
    await this.hosts.send(found.host.nodeId, { ask: 'discardTransfer', transferId: found.transferId });
    return this.#audited(caller, found, 'import: deleted the staged files');
  }

  #resolve({ params, query }: ImportRequest): Import {
    const host = this.hosts.resolveNode(query.node);
    return { host, volume: params.volume, transferId: `${IMPORT_ID_PREFIX}${params.import}` };
  }

  async #audited(
    caller: Caller,
    { host, volume }: Import,
    detail: string,
  ): Promise<NodeRef & { readonly volume: string }> {
    const target = { kind: 'volume', name: volume };
    await this.hosts.audit(caller, host, { action: 'volume.write', target, detail });
    return { ...host, volume };
  }
}
