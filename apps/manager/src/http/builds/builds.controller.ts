import { Controller, Inject, Req, Res } from '@nestjs/common';
import type { Request, Response } from 'express';

import type { RequestOf, ResponseOf } from '@skep/contract';

import { BuildsService } from '../../agents/builds.service.ts';
import { HostsService } from '../../agents/hosts.service.ts';
import { FailureAudit } from '../../audit/failure-audit.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import { toPage } from '../../request/list.ts';
import type { Caller } from '../../request/request-context.ts';
import { readBuildOptions, readUpload } from './build-upload.ts';
import { sendEvents } from './event-response.ts';

@Controller()
export class BuildsController {
  constructor(
    @Inject(BuildsService) private readonly builds: BuildsService,
    @Inject(HostsService) private readonly hosts: HostsService,
    @Inject(FailureAudit) private readonly failures: FailureAudit,
  ) {}

  @Handles('buildImage')
  build(
    @Input() { query }: RequestOf<'buildImage'>,
    @From() caller: Caller,
    @Req() request: Request,
    @Res() response: Response,
  ): Promise<void> {
    return this.#run('buildImage', query, caller, { request, response });
  }

  @Handles('uploadImage')
  upload(
    @Input() { query }: RequestOf<'uploadImage'>,
    @From() caller: Caller,
    @Req() request: Request,
    @Res() response: Response,
  ): Promise<void> {
    return this.#run('uploadImage', query, caller, { request, response });
  }

  @Handles('listBuilds')
  async list(@Input() { query }: RequestOf<'listBuilds'>): Promise<ResponseOf<'listBuilds'>> {
    const { builds, missing } = await this.builds.list(query.node);
    const selected = builds.filter(({ stack }) => query.stack === undefined || stack === query.stack);
    const page = toPage(selected, query, ({ id, startedAtMs }) => ({
      id,
      name: id,
      sortKey: String(Number.MAX_SAFE_INTEGER - startedAtMs),
    }));
    return { ...page, rev: this.hosts.view((tx) => tx.logIndex), missing };
  }

  @Handles('readBuildLog')
  async readLog(
    @Input() { params, query }: RequestOf<'readBuildLog'>,
    @Res() response: Response,
  ): Promise<void> {
    const build = await this.builds.find(params.build);
    await sendEvents(response, (signal) => this.builds.readLog(build, query.follow === true, signal));
  }

  @Handles('cancelBuild')
  async cancel(
    @Input() { params }: RequestOf<'cancelBuild'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'cancelBuild'>> {
    return this.builds.cancel(await this.builds.find(params.build), caller);
  }

  async #run(
    operation: 'buildImage' | 'uploadImage',
    query: RequestOf<'buildImage'>['query'],
    caller: Caller,
    { request, response }: { readonly request: Request; readonly response: Response },
  ): Promise<void> {
    const input = readUpload(request);
    try {
      const options = operation === 'buildImage' ? await readBuildOptions(request) : undefined;
      await sendEvents(response, (signal) => this.builds.run({ ...query, options, input, signal }, caller));
    } catch (error: unknown) {
      this.failures.record(operation, request, error);
      throw error;
    } finally {
      // Drain the body: some clients read the response only after they have sent all of it.
      void input.return(undefined).finally(() => request.resume());
    }
  }
}
