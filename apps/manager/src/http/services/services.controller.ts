import { Controller, Inject, type StreamableFile } from '@nestjs/common';

import type { RequestOf, ResponseOf, ServiceView } from '@skep/contract';
import { coded } from '@skep/controlplane/audit';
import { SwarmError, isSwarmError } from '@skep/kernel';
import { retainedRevisions, type Service, type ServiceSpec } from '@skep/model';
import type { Reader } from '@skep/reasons';

import { Localized } from '../../core/localized.decorator.ts';
import { HistoryReader } from '../../history/history-reader.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import type { Caller } from '../../request/request-context.ts';
import { ImageUpdater } from './image-updater.ts';
import { ServiceComposeService } from './service-compose.service.ts';
import { ServicesService } from './services.service.ts';

@Controller()
export class ServicesController {
  constructor(
    @Inject(ServicesService) private readonly services: ServicesService,
    @Inject(HistoryReader) private readonly history: HistoryReader,
    @Inject(ImageUpdater) private readonly imageUpdater: ImageUpdater,
    @Inject(ServiceComposeService) private readonly compose: ServiceComposeService,
  ) {}

  @Handles('listServices')
  list(@Input() { query }: RequestOf<'listServices'>, @Localized() reader: Reader): Promise<StreamableFile> {
    return this.services.list(query, reader);
  }

  @Handles('createService')
  create(
    @Input() { body }: RequestOf<'createService'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'createService'>> {
    const { registryLogin, ...spec } = body;
    return this.services.create(spec, caller, registryLogin);
  }

  @Handles('getService')
  get(@Input() { params }: RequestOf<'getService'>, @Localized() reader: Reader): ServiceView {
    return this.services.read(params.service, reader);
  }

  @Handles('exportService')
  export(
    @Input() { params }: RequestOf<'exportService'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'exportService'>> {
    return this.compose.export(params.service, caller);
  }

  @Handles('planService')
  plan(
    @Input() { params, body }: RequestOf<'planService'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'planService'>> {
    return this.compose.plan(params.service, body, caller);
  }

  @Handles('putService')
  put(
    @Input() { params, query, body }: RequestOf<'putService'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'putService'>> {
    const { registryLogin, ...spec } = body;
    return this.services.replace(
      {
        ref: params.service,
        query,
        toSpec: () => spec,
        origin: (query.declarative ?? query.version === undefined) ? 'declaration' : 'edit',
        ...(registryLogin && { registryLogin }),
      },
      caller,
    );
  }

  @Handles('patchService')
  patch(
    @Input() { params, query, body }: RequestOf<'patchService'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'patchService'>> {
    return this.services.patch({ ref: params.service, query, patch: body }, caller);
  }

  @Handles('removeService')
  remove(
    @Input() { params }: RequestOf<'removeService'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'removeService'>> {
    return this.services.remove(params.service, caller);
  }

  @Handles('scaleService')
  scale(
    @Input() { params, query, body }: RequestOf<'scaleService'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'scaleService'>> {
    return this.services.scale({ ref: params.service, query, replicas: body.replicas }, caller);
  }

  @Handles('rollbackService')
  async rollback(
    @Input() { params, query, body }: RequestOf<'rollbackService'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'rollbackService'>> {
    const target = { ref: params.service, query };
    const service = this.services.get(params.service);
    if (body?.revision === undefined) {
      return this.services.rollback({ ...target, to: body?.previous === true ? 'previous' : 'good' }, caller);
    }
    const spec = await this.#specOf(service, body.revision);
    return this.services.replace(
      {
        ...target,
        toSpec: () => spec,
        origin: 'rollback',
        detail: coded('toRevision', String(body.revision)),
      },
      caller,
    );
  }

  /** The history comes first, because a retained spec includes the in-place changes of later revisions. */
  async #specOf(service: Service, revision: number): Promise<ServiceSpec> {
    try {
      return await this.history.serviceSpec(service.id, revision);
    } catch (error: unknown) {
      const retained = retainedRevisions(service);
      const found = retained.find(({ specVersion }) => specVersion === revision);
      if (found !== undefined) {
        return found.spec;
      }
      if (!isSwarmError(error, 'unavailable')) {
        throw error;
      }
      const ids = retained.map(({ specVersion }) => specVersion).join(', ');
      const message = `${error.message}; without it, use one of these revision IDs: ${ids}`;
      throw new SwarmError('unavailable', message, { cause: error, details: error.details });
    }
  }

  @Handles('restartService')
  restart(
    @Input() { params, query }: RequestOf<'restartService'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'restartService'>> {
    return this.services.restart({ ref: params.service, query }, caller);
  }

  @Handles('pullService')
  pull(
    @Input() { params, query }: RequestOf<'pullService'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'pullService'>> {
    return this.imageUpdater.pull({ ref: params.service, query }, caller);
  }

  @Handles('pauseRollout')
  pauseRollout(
    @Input() { params, query }: RequestOf<'pauseRollout'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'pauseRollout'>> {
    return this.services.moveRollout('pause', { ref: params.service, query }, caller);
  }

  @Handles('resumeRollout')
  resumeRollout(
    @Input() { params, query }: RequestOf<'resumeRollout'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'resumeRollout'>> {
    return this.services.moveRollout('resume', { ref: params.service, query }, caller);
  }

  @Handles('listServiceRevisions')
  listRevisions(
    @Input() { params, query }: RequestOf<'listServiceRevisions'>,
  ): Promise<ResponseOf<'listServiceRevisions'>> {
    return this.history.serviceRevisions(this.services.get(params.service).id, query);
  }
}
