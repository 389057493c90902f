import { posix } from 'node:path';
import { json } from 'node:stream/consumers';

import { Controller, Inject, Req, Res, type StreamableFile } from '@nestjs/common';
import type { Request, Response } from 'express';

import { ENDPOINTS, type RequestOf, type ResponseOf } from '@skep/contract';
import { SwarmError, defined } from '@skep/kernel';

import { HostsService } from '../../agents/hosts.service.ts';
import { findTaskHost } from '../../agents/task-host.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import { receiveUpload, sendDownload } from '../../request/file-transfer.ts';
import type { Caller } from '../../request/request-context.ts';

type PathInput = RequestOf<'statTaskPath'>;
type Uploaded = ResponseOf<'uploadTaskFile'>;

/** Copies files to and from the container of a task. A copy is audited before any data is transferred. */
@Controller()
export class TaskFilesController {
  constructor(@Inject(HostsService) private readonly hosts: HostsService) {}

  @Handles('statTaskPath')
  async stat(@Input() { params, query: { path } }: PathInput): Promise<ResponseOf<'statTaskPath'>> {
    const { task, host } = this.hosts.view((tx) => findTaskHost(tx, params.task));
    const content = await this.hosts.client.read(host.nodeId, { kind: 'statPath', taskId: task.id, path });
    return ENDPOINTS.statTaskPath.response.parse(await json(content));
  }

  @Handles('downloadTaskArchive')
  downloadArchive(
    @Input() input: PathInput,
    @From() caller: Caller,
    @Res({ passthrough: true }) response: Response,
  ): Promise<StreamableFile> {
    return this.#download(input, caller, response, { asTar: true });
  }

  @Handles('downloadTaskFile')
  downloadFile(
    @Input() input: PathInput,
    @From() caller: Caller,
    @Res({ passthrough: true }) response: Response,
  ): Promise<StreamableFile> {
    return this.#download(input, caller, response, { asTar: false });
  }

  @Handles('uploadTaskArchive')
  uploadArchive(
    @Input() input: PathInput,
    @From() caller: Caller,
    @Req() request: Request,
  ): Promise<Uploaded> {
    return this.#upload(input, caller, request);
  }

  @Handles('uploadTaskFile')
  uploadFile(@Input() input: PathInput, @From() caller: Caller, @Req() request: Request): Promise<Uploaded> {
    const fileBytes = Number(request.headers['content-length']);
    if (!Number.isSafeInteger(fileBytes)) {
      throw new SwarmError(
        'invalid_argument',
        'Content-Length is required; upload a stream as a tar archive',
      );
    }
    if (input.query.path.endsWith('/')) {
      throw new SwarmError('invalid_argument', 'path: must end with a file name');
    }
    return this.#upload(input, caller, request, fileBytes);
  }

  async #upload(
    { params, query: { path } }: PathInput,
    caller: Caller,
    request: Request,
    fileBytes?: number,
  ): Promise<Uploaded> {
    const { task, host, target } = this.hosts.view((tx) => findTaskHost(tx, params.task));
    // An upload that fails may still have replaced some files.
    await this.hosts.audit(caller, host, { action: 'task.write', target, detail: path });
    const sizeBytes = await receiveUpload(request, (body) =>
      this.hosts.client.write(
        host.nodeId,
        defined({ kind: 'writePath', taskId: task.id, path, fileBytes }),
        body,
      ),
    );
    return { path, sizeBytes };
  }

  async #download(
    { params, query: { path } }: PathInput,
    caller: Caller,
    response: Response,
    { asTar }: { readonly asTar: boolean },
  ): Promise<StreamableFile> {
    const { task, host, target } = this.hosts.view((tx) => findTaskHost(tx, params.task));
    const name = posix.basename(posix.resolve('/', path)) || task.serviceName;
    const content = await this.hosts.client.read(host.nodeId, {
      kind: 'readPath',
      taskId: task.id,
      path,
      asTar,
    });
    return sendDownload(response, content, {
      fileName: asTar ? `${name}.tar` : name,
      audit: () => this.hosts.audit(caller, host, { action: 'task.read', target, detail: path }),
    });
  }
}
