import { Controller, HttpCode, Inject, Param, Post, Req } from '@nestjs/common';
import { API_PREFIX, RedeployQuery, RedeployResult, parseMessage } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { assert } from '@skep/kernel';
import { invalidField } from '@skep/orchestrator/core/commands/env';
import { webhookOf } from '@skep/orchestrator/features/redeploy/service-webhook';
import type { Request } from 'express';

import { CONTROL_PLANE } from '../../core/tokens.ts';
import { WebhookReceiver } from '../../forwarding/webhook-receiver.ts';
import { proofOf } from '../../forwarding/webhook-signature.ts';
import { RelayedError } from '../../request/relayed-error.ts';
import { contextOf } from '../../request/request-context.ts';
import { validateValue } from '../../request/validate.ts';
import { isRegistryNotification, reportsPush } from './registry-notification.ts';
import { WebhookDeployer, resultOf, tagToDeploy } from './webhook-deployer.ts';

/** Receives the calls of redeploy webhooks. It is not in the endpoint table, because a signature covers the raw body. */
@Controller()
export class RedeployController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(WebhookReceiver) private readonly receiver: WebhookReceiver,
    @Inject(WebhookDeployer) private readonly deployer: WebhookDeployer,
  ) {}

  @Post(`${API_PREFIX}/services/:service/redeploy`)
  @HttpCode(200)
  async call(@Param('service') name: string, @Req() request: Request): Promise<RedeployResult> {
    const service = this.controlPlane.view((tx) => tx.byName('service', name));
    const webhook = service && this.controlPlane.view((tx) => webhookOf(tx, service));
    const secret = await this.receiver.authenticate(request, { kind: 'service', name }, webhook?.secret);
    assert(service !== undefined && webhook !== undefined, 'an authenticated call has a webhook');
    const { tag } = validateValue(RedeployQuery, { ...request.query });
    const isSigned = proofOf(request.headers)?.type === 'signature';
    if (tag !== undefined && isSigned) {
      throw invalidField(
        'tag',
        'a signature does not cover the tag in the URL; send the secret as "Authorization: Bearer <secret>"',
      );
    }
    const { isForwarded, from, requestId } = contextOf(request);
    const isNotification = !isSigned && isRegistryNotification(request.headers);
    // A follower has already checked the events of a forwarded notification.
    if (isNotification && !isForwarded && !(await reportsPush(request, tagToDeploy(service, tag)))) {
      return resultOf('ignored', service, 'the notification reports no push of the tag of the service');
    }
    const response = await this.receiver.forward(request, request.originalUrl, secret);
    if (response === undefined) {
      return this.deployer.redeploy({ serviceId: service.id, webhook, tag, isNotification, from, requestId });
    }
    if (response.status > 299) {
      throw new RelayedError(response);
    }
    return parseMessage(RedeployResult, response.body, 'response from the leader');
  }
}
