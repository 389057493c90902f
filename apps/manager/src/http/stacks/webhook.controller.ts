import type { IncomingMessage } from 'node:http';

import { Controller, HttpCode, Inject, Param, Post, Req } from '@nestjs/common';

import { API_PREFIX } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { SwarmError } from '@skep/kernel';

import { CONTROL_PLANE } from '../../core/tokens.ts';
import { WebhookReceiver } from '../../forwarding/webhook-receiver.ts';
import { webhookPath } from '../../views/git-view.ts';
import { GIT_SYNC, type GitSync } from './git-sync.provider.ts';
import { PREVIEWS, type Previews } from './previews.provider.ts';

/**
 * Receives the webhooks of Git servers. It is not in the endpoint table, because a signature covers the raw body, which
 * may be JSON or a form. A request can only trigger a poll of the repository on the leader.
 */
@Controller()
export class WebhookController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(WebhookReceiver) private readonly receiver: WebhookReceiver,
    @Inject(GIT_SYNC) private readonly sync: GitSync,
    @Inject(PREVIEWS) private readonly previews: Previews,
  ) {}

  @Post(`${API_PREFIX}/stacks/:stack/git/webhook`)
  @HttpCode(202)
  async call(@Param('stack') name: string, @Req() request: IncomingMessage): Promise<void> {
    const stored = this.controlPlane.view((tx) => tx.byName('stack', name)?.git?.webhookSecret);
    const secret = await this.receiver.authenticate(request, { kind: 'stack', name }, stored);
    const response = await this.receiver.forward(request, webhookPath(name), secret);
    if (response === undefined) {
      this.previews.current?.requestPoll(name);
      // Without a controller the poll is left to the next leader, which starts with one.
      await this.sync.current?.requestPoll(name);
    } else if (response.status > 299) {
      throw new SwarmError('unavailable', 'the managers cannot sync the stack now; try again later');
    }
  }
}
