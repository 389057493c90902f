import { posix } from 'node:path';
import type { Readable } from 'node:stream';

import { Controller, Inject, Req, Res, StreamableFile } from '@nestjs/common';
import { VolumeIndex, assertNotInTransfer, canTransfer } from '@skep/orchestrator';
import type { Request, Response } from 'express';

import type { RequestOf, ResponseOf } from '@skep/contract';
import { SwarmError } from '@skep/kernel';

import { HOST_WORK_MS, HostsService } from '../../agents/hosts.service.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import { toPage } from '../../request/list.ts';
import type { Caller } from '../../request/request-context.ts';
import { toVolumeView } from './host-views.ts';

@Controller()
export class VolumesController {
  constructor(@Inject(HostsService) private readonly hosts: HostsService) {}

  @Handles('listVolumes')
  async list(@Input() { query }: RequestOf<'listVolumes'>): Promise<ResponseOf<'listVolumes'>> {
    const { measure = false } = query;
    const { responses, missing } = await this.hosts.queryAll(
      query.node,
      { ask: 'volumes', measure },
      // Measuring walks every directory.
      measure ? HOST_WORK_MS : undefined,
    );
    return this.hosts.view((tx) => {
      const volumes = responses
        .flatMap(({ at, response }) => response.map((volume) => toVolumeView(tx, at, volume)))
        .filter(({ isUnused }) => query.unused === undefined || query.unused === isUnused);
      const page = toPage(volumes, query, ({ name, node, nodeId, labels }) => ({
        id: `${name} ${nodeId}`,
        name,
        labels,
        sortKey: `${name}\0${node}`,
      }));
      return { ...page, rev: tx.logIndex, missing };
    });
  }

  @Handles('removeVolume')
  async remove(
    @Input() { params, query }: RequestOf<'removeVolume'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'removeVolume'>> {
    const { volume } = params;
    const host = this.hosts.resolveNode(query.node);
    const canRemoveTasks = this.hosts.view((tx) => {
      assertNotInTransfer(new VolumeIndex(tx), { name: volume, nodeId: host.nodeId });
      return canTransfer(tx.get('node', host.nodeId));
    });
    await this.hosts.send(host.nodeId, {
      ask: 'removeVolume',
      volume,
      ...(canRemoveTasks ? { withEndedTasks: true } : {}),
    });
    await this.hosts.audit(caller, host, { action: 'volume.remove', target: targetOf(volume) });
    return { ...host, volume };
  }

  @Handles('listVolumeFiles')
  async files(
    @Input() { params, query }: RequestOf<'listVolumeFiles'>,
  ): Promise<ResponseOf<'listVolumeFiles'>> {
    const { nodeId } = this.hosts.resolveNode(query.node);
    const path = normalizePath(query.path);
    const { files, isCut } = await this.hosts.send(nodeId, { ask: 'files', volume: params.volume, path });
    return { path, items: files, isTruncated: isCut };
  }

  @Handles('downloadVolumeFile')
  download(
    @Input() input: RequestOf<'downloadVolumeFile'>,
    @From() caller: Caller,
    @Res({ passthrough: true }) response: Response,
  ): Promise<StreamableFile> {
    return this.#download(input, caller, response, { asTar: false });
  }

  @Handles('downloadVolume')
  downloadAll(
    @Input() input: RequestOf<'downloadVolume'>,
    @From() caller: Caller,
    @Res({ passthrough: true }) response: Response,
  ): Promise<StreamableFile> {
    return this.#download(input, caller, response, { asTar: true });
  }

  @Handles('uploadVolumeFile')
  async upload(
    @Input() { params, query }: RequestOf<'uploadVolumeFile'>,
    @From() caller: Caller,
    @Req() request: Request,
  ): Promise<ResponseOf<'uploadVolumeFile'>> {
    const { volume } = params;
    const host = this.hosts.resolveNode(query.node);
    const path = normalizePath(query.path);
    let sizeBytes = 0;
    const counted = async function* (): AsyncGenerator<Uint8Array> {
      // If the node rejects the upload, destroying the request would close the connection before the error is sent.
      const chunks: AsyncIterable<Buffer> = request.iterator({ destroyOnReturn: false });
      for await (const chunk of chunks) {
        sizeBytes += chunk.byteLength;
        yield chunk;
      }
    };
    try {
      await this.hosts.client.write(host.nodeId, { kind: 'writeFile', volume, path }, counted());
    } finally {
      // Drain the body: clients read the response only after they have sent all of it.
      request.resume();
    }
    await this.hosts.audit(caller, host, {
      action: 'volume.write',
      target: targetOf(volume),
      detail: `${path}, ${String(sizeBytes)} bytes`,
    });
    return { ...host, volume, path, sizeBytes };
  }

  /** Streams a download. It is audited before the first byte is sent. */
  async #download(
    { params: { volume }, query }: RequestOf<'downloadVolume' | 'downloadVolumeFile'>,
    caller: Caller,
    response: Response,
    { asTar }: { readonly asTar: boolean },
  ): Promise<StreamableFile> {
    const host = this.hosts.resolveNode(query.node);
    const path = normalizePath(query.path);
    const fileName = asTar ? `${posix.basename(path) || volume}.tar` : posix.basename(path);
    const content = await this.hosts.client.read(host.nodeId, { kind: 'readFile', volume, path, asTar });
    response.once('close', () => content.destroy());
    if (response.destroyed) {
      content.destroy();
    }
    await waitForFirstChunk(content);
    await this.hosts.audit(caller, host, { action: 'volume.read', target: targetOf(volume), detail: path });
    if (content.errored !== null) {
      // The node disconnected in the meantime, and nothing has been sent yet.
      throw content.errored;
    }
    const file = new StreamableFile(content, {
      type: 'application/octet-stream',
      disposition: `attachment; filename*=UTF-8''${encodeURIComponent(fileName).replace(/['()*]/g, percentEncode)}`,
    });
    // Abort the response: with a normal end, a truncated file would look complete.
    return file.setErrorHandler(() => {
      response.destroy();
    });
  }
}

const targetOf = (name: string): { kind: string; name: string } => ({ kind: 'volume', name });

function normalizePath(path = '/'): string {
  return posix.normalize(`/${path}`).replace(/(.)\/$/, '$1');
}

function percentEncode(character: string): string {
  return `%${character.charCodeAt(0).toString(16).toUpperCase()}`;
}

/**
 * Resolves at the first bytes or the end. Rejects on an earlier error, which can still be sent as an error response.
 */
function waitForFirstChunk(content: Readable): Promise<void> {
  return new Promise((resolve, reject) => {
    const settle = (error?: unknown): void => {
      content.off('readable', settle).off('end', settle).off('error', settle).off('close', onClose);
      if (error instanceof Error) {
        reject(error);
      } else {
        resolve();
      }
    };
    const onClose = (): void => {
      settle(new SwarmError('cancelled', 'the client disconnected before the download started'));
    };
    content.on('readable', settle).on('end', settle).on('error', settle).on('close', onClose);
  });
}
