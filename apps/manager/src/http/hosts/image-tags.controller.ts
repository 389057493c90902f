import { Controller, Inject } from '@nestjs/common';
import type { RequestOf, ResponseOf } from '@skep/contract';
import { SwarmError } from '@skep/kernel';
import { resolveService } from '@skep/orchestrator/core/commands/resolve';

import { unusedRegistries } from '../../access/loopback.ts';
import { HostsService } from '../../agents/hosts.service.ts';
import { ImagePins } from '../../planning/image-pins.ts';
import { RegistryQueries, accessDeniedMessage, isAccessDenied } from '../../planning/registry-queries.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import type { Caller } from '../../request/request-context.ts';

@Controller()
export class ImageTagsController {
  constructor(
    @Inject(HostsService) private readonly hosts: HostsService,
    @Inject(ImagePins) private readonly pins: ImagePins,
    @Inject(RegistryQueries) private readonly registries: RegistryQueries,
  ) {}

  @Handles('listImageTags')
  async list(
    @Input() { params: { repository }, query: { service: ref } }: RequestOf<'listImageTags'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'listImageTags'>> {
    const service = ref === undefined ? undefined : this.hosts.view((tx) => resolveService(tx, ref));
    await this.pins.checkRegistries(unusedRegistries([repository], service?.spec), caller, 'repository');
    return this.registries
      .tags(repository, { serviceId: service?.id ?? '', project: caller.principal.project })
      .catch((error: unknown) => {
        // A client would take the registry's 401 or 403 for a problem with its own session.
        throw isAccessDenied(error)
          ? new SwarmError('failed_precondition', accessDeniedMessage(repository), { cause: error })
          : error;
      });
  }
}
