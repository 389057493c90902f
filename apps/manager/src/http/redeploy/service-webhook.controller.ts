import { Controller, Inject } from '@nestjs/common';
import { API_PREFIX, type RequestOf, type ResponseOf } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import type { RandomBytes } from '@skep/kernel';
import type { Service } from '@skep/model';
import { resolveService } from '@skep/orchestrator/core/commands/resolve';
import {
  createWebhook,
  removeWebhook,
  requireWebhook,
  rotateWebhook,
} from '@skep/orchestrator/features/redeploy/service-webhook';
import type { WriteTx } from '@skep/store';

import { specTarget } from '../../audit/targets.ts';
import { Writer } from '../../audit/writer.ts';
import type { ManagerConfig } from '../../core/config.ts';
import { Ids } from '../../core/ids.ts';
import { publicUrl } from '../../core/public-url.ts';
import { CONFIG, CONTROL_PLANE, RANDOM_BYTES } from '../../core/tokens.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import type { Caller } from '../../request/request-context.ts';
import { ownerOf } from '../stacks/git-authorizer.ts';

/** Manages the redeploy webhooks of services. */
@Controller()
export class ServiceWebhookController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(CONFIG) private readonly config: ManagerConfig,
    @Inject(RANDOM_BYTES) private readonly randomBytes: RandomBytes,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(Ids) private readonly ids: Ids,
  ) {}

  @Handles('getServiceWebhook')
  get(@Input() { params }: RequestOf<'getServiceWebhook'>): ResponseOf<'getServiceWebhook'> {
    return this.controlPlane.view((tx) => {
      const service = resolveService(tx, params.service);
      const { owner, createdAtMs } = requireWebhook(tx, service);
      return { ...this.#addressOf(service), setBy: owner.actor, setAtMs: createdAtMs };
    });
  }

  @Handles('createServiceWebhook')
  create(
    @Input() { params }: RequestOf<'createServiceWebhook'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'createServiceWebhook'>> {
    return this.#setSecret(params.service, caller, 'serviceWebhook.create', createWebhook);
  }

  @Handles('rotateServiceWebhook')
  rotate(
    @Input() { params }: RequestOf<'rotateServiceWebhook'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'rotateServiceWebhook'>> {
    return this.#setSecret(params.service, caller, 'serviceWebhook.rotate', rotateWebhook);
  }

  @Handles('removeServiceWebhook')
  async remove(
    @Input() { params }: RequestOf<'removeServiceWebhook'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'removeServiceWebhook'>> {
    const { rev } = await this.#write(params.service, caller, 'serviceWebhook.remove', removeWebhook);
    return { rev };
  }

  async #setSecret(
    ref: string,
    caller: Caller,
    action: string,
    set: typeof createWebhook,
  ): Promise<ResponseOf<'createServiceWebhook'>> {
    const secret = Buffer.from(this.randomBytes(32)).toString('base64url');
    const { rev, value } = await this.#write(ref, caller, action, (tx, service) => {
      set(tx, service, { secret, owner: ownerOf(caller.principal) }, this.ids);
    });
    return { rev, webhook: { ...this.#addressOf(value), secret } };
  }

  #write(
    ref: string,
    caller: Caller,
    action: string,
    change: (tx: WriteTx, service: Service) => void,
  ): Promise<{ readonly rev: number; readonly value: Service }> {
    return this.writer.write<Service>(caller, { action, target: specTarget('service') }, (tx) => {
      const service = resolveService(tx, ref);
      change(tx, service);
      return service;
    });
  }

  #addressOf({ spec }: Service): { readonly path: string; readonly url: string } {
    const path = `${API_PREFIX}/services/${encodeURIComponent(spec.name)}/redeploy`;
    return { path, url: `${this.controlPlane.view((tx) => publicUrl(tx, this.config))}${path}` };
  }
}
