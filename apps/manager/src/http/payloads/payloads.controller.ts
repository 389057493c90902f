import { Controller, Inject } from '@nestjs/common';

import type { ConfigDataView, RequestOf, ResponseOf, SecretView } from '@skep/contract';

import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import type { Caller } from '../../request/request-context.ts';
import { ComparisonsService } from './comparisons.service.ts';
import { PayloadsService } from './payloads.service.ts';

/** REST endpoints for secrets and configs. They have the same lifecycle, but a secret's data cannot be read. */
@Controller()
export class PayloadsController {
  constructor(
    @Inject(PayloadsService) private readonly payloads: PayloadsService,
    @Inject(ComparisonsService) private readonly comparisons: ComparisonsService,
  ) {}

  @Handles('listSecrets')
  listSecrets(@Input() { query }: RequestOf<'listSecrets'>): ResponseOf<'listSecrets'> {
    return this.payloads.list('secret', query);
  }

  @Handles('createSecret')
  createSecret(
    @Input() { body }: RequestOf<'createSecret'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'createSecret'>> {
    return this.payloads.create('secret', body, caller);
  }

  @Handles('getSecret')
  getSecret(@Input() { params }: RequestOf<'getSecret'>): SecretView {
    return this.payloads.get('secret', params.secret);
  }

  @Handles('patchSecret')
  patchSecret(
    @Input() input: RequestOf<'patchSecret'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'patchSecret'>> {
    return this.payloads.patch('secret', input.params.secret, input, caller);
  }

  @Handles('rotateSecret')
  rotateSecret(
    @Input() { params, body }: RequestOf<'rotateSecret'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'rotateSecret'>> {
    return this.payloads.rotate('secret', params.secret, body, caller);
  }

  @Handles('compareSecret')
  compareSecret(
    @Input() { params, body }: RequestOf<'compareSecret'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'compareSecret'>> {
    return this.comparisons.compare(params.secret, body, caller);
  }

  @Handles('removeSecret')
  removeSecret(
    @Input() { params }: RequestOf<'removeSecret'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'removeSecret'>> {
    return this.payloads.remove('secret', params.secret, caller);
  }

  @Handles('listConfigs')
  listConfigs(@Input() { query }: RequestOf<'listConfigs'>): ResponseOf<'listConfigs'> {
    return this.payloads.list('config', query);
  }

  @Handles('createConfig')
  createConfig(
    @Input() { body }: RequestOf<'createConfig'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'createConfig'>> {
    return this.payloads.create('config', body, caller);
  }

  @Handles('getConfig')
  getConfig(@Input() { params }: RequestOf<'getConfig'>): ConfigDataView {
    return this.payloads.getConfigWithData(params.config);
  }

  @Handles('patchConfig')
  patchConfig(
    @Input() input: RequestOf<'patchConfig'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'patchConfig'>> {
    return this.payloads.patch('config', input.params.config, input, caller);
  }

  @Handles('rotateConfig')
  rotateConfig(
    @Input() { params, body }: RequestOf<'rotateConfig'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'rotateConfig'>> {
    return this.payloads.rotate('config', params.config, body, caller);
  }

  @Handles('removeConfig')
  removeConfig(
    @Input() { params }: RequestOf<'removeConfig'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'removeConfig'>> {
    return this.payloads.remove('config', params.config, caller);
  }
}
