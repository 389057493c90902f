import { posix } from 'node:path';

import { Controller, Inject, Req, Res, type StreamableFile } from '@nestjs/common';
import { SwarmError } from '@skep/kernel';
import { isPluginDriver } from '@skep/model';
import { VolumeIndex, assertNotInTransfer, removalRisk } from '@skep/orchestrator';
import type { Request, Response } from 'express';

import type { RequestOf, ResponseOf } from '@skep/contract';

import { HOST_WORK_MS, HostsService } from '../../agents/hosts.service.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import { receiveUpload, sendDownload } from '../../request/file-transfer.ts';
import { toPage } from '../../request/list.ts';
import type { Caller } from '../../request/request-context.ts';
import { toVolumeView } from './host-views.ts';
import { seesVolume } from './visible-objects.ts';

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
        .flatMap(({ at, response }) =>
          response.filter((each) => seesVolume(tx, each)).map((volume) => toVolumeView(tx, at, volume)),
        )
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
    this.hosts.viewAll((tx) => {
      assertNotInTransfer(new VolumeIndex(tx), { name: volume, nodeId: host.nodeId });
    });
    const risk = query.force === true ? undefined : await this.#removalRisk(host.nodeId, volume);
    if (risk !== undefined) {
      throw new SwarmError(
        'failed_precondition',
        `volume ${volume} ${risk}; to delete the data, add --force (force=true)`,
      );
    }
    await this.hosts.send(host.nodeId, {
      ask: 'removeVolume',
      volume,
      withEndedTasks: true,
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
    const sizeBytes = await receiveUpload(request, (body) =>
      this.hosts.client.write(host.nodeId, { kind: 'writeFile', volume, path }, body),
    );
    await this.hosts.audit(caller, host, {
      action: 'volume.write',
      target: targetOf(volume),
      detail: `${path}, ${String(sizeBytes)} bytes`,
    });
    return { ...host, volume, path, sizeBytes };
  }

  async #removalRisk(nodeId: string, name: string): Promise<string | undefined> {
    const { risk, storage } = this.hosts.viewAll((tx) => {
      const index = new VolumeIndex(tx);
      const copy = index.copyOn(nodeId, name);
      return { risk: copy && removalRisk(index, copy), storage: copy?.observed?.storage };
    });
    if (storage !== 'network') {
      return risk;
    }
    // Only the node can distinguish a plugin, which may delete the data, from an NFS mount.
    const volumes = await this.hosts.send(nodeId, { ask: 'volumes', measure: false });
    const { driver } = volumes.find((each) => each.name === name) ?? {};
    return isPluginDriver(driver) ? `is stored by the plugin ${driver ?? ''}` : risk;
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
    return sendDownload(response, content, {
      fileName,
      audit: () =>
        this.hosts.audit(caller, host, { action: 'volume.read', target: targetOf(volume), detail: path }),
    });
  }
}

const targetOf = (name: string): { kind: string; name: string } => ({ kind: 'volume', name });

function normalizePath(path = '/'): string {
  return posix.normalize(`/${path}`).replace(/(.)\/$/, '$1');
}
