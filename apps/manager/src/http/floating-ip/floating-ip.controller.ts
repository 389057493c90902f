import { Controller, Inject } from '@nestjs/common';
import type { FloatingIpView, RequestOf, ResponseOf } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { encryptCredentials } from '@skep/controlplane/notifications';
import { floatingIpStateOf } from '@skep/health';
import { defined, type RandomBytes } from '@skep/kernel';
import type { Cluster } from '@skep/model';
import type { FloatingIp, FloatingIpHook } from '@skep/model/floating-ip';
import { requireCluster } from '@skep/orchestrator/core/commands/resolve';
import { removeFloatingIp, setFloatingIp } from '@skep/orchestrator/features/floating-ip/floating-ip';
import type { Reader } from '@skep/reasons';

import { Writer } from '../../audit/writer.ts';
import { Localized } from '../../core/localized.decorator.ts';
import { nodeName } from '../../core/lookup.ts';
import { CONTROL_PLANE, RANDOM_BYTES } from '../../core/tokens.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import type { Caller } from '../../request/request-context.ts';
import { messageOf } from '../domains/proxy-view.ts';
import { assertAllowedHost, invalidField } from '../notifications/channel-input.ts';
import { FloatingIpService } from './floating-ip.service.ts';

const TARGET = { kind: 'floatingIp' };

type HookInput = NonNullable<RequestOf<'putFloatingIp'>['body']['hook']>;

@Controller()
export class FloatingIpController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(FloatingIpService) private readonly service: FloatingIpService,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(RANDOM_BYTES) private readonly randomBytes: RandomBytes,
  ) {}

  @Handles('getFloatingIp')
  get(@Localized() reader: Reader): ResponseOf<'getFloatingIp'> {
    const { floatingIp } = this.controlPlane.view(requireCluster);
    return { item: floatingIp === undefined ? null : this.#toView(floatingIp, reader) };
  }

  @Handles('putFloatingIp')
  async put(
    @Input() { body: { address, hook } }: RequestOf<'putFloatingIp'>,
    @From() caller: Caller,
    @Localized() reader: Reader,
  ): Promise<ResponseOf<'putFloatingIp'>> {
    const change = { action: 'floatingIp.update', target: TARGET, detail: detailOf };
    const { value, rev } = await this.writer.write(caller, change, (tx) =>
      setFloatingIp(tx, { address, hook: hook && this.#toStored(requireCluster(tx), hook) }),
    );
    return { rev, item: this.#toView(value, reader) };
  }

  @Handles('removeFloatingIp')
  async remove(@From() caller: Caller): Promise<ResponseOf<'removeFloatingIp'>> {
    const change = { action: 'floatingIp.remove', target: TARGET, detail: detailOf };
    const { rev } = await this.writer.write(caller, change, removeFloatingIp);
    return { rev };
  }

  #toStored(cluster: Cluster, { token, ...hook }: HookInput): FloatingIpHook {
    assertAllowedHost('hook.statusUrl', new URL(hook.statusUrl).host);
    if (token !== undefined) {
      return defined({ ...hook, encryptedToken: encryptCredentials(cluster, { token }, this.randomBytes) });
    }
    // Otherwise a user could send the stored token to another server, or call another operation with it.
    const stored = cluster.floatingIp?.hook;
    const fields = ['statusUrl', 'assignUrl', 'caPem'] as const;
    if (stored === undefined || fields.some((field) => stored[field] !== hook[field])) {
      throw invalidField('hook.token', 'is required for a new hook, URL or CA certificate');
    }
    return defined({ ...hook, encryptedToken: stored.encryptedToken });
  }

  #toView(floatingIp: FloatingIp, reader: Reader): FloatingIpView {
    const { nodes, problems } = this.controlPlane.view((tx) =>
      floatingIpStateOf(tx, floatingIp, this.service.hookStatus),
    );
    return defined({
      address: floatingIp.address,
      hook: floatingIp.hook && withoutToken(floatingIp.hook),
      nodes: nodes
        .map(({ node, state, reason }) => ({
          id: node.id,
          name: nodeName(node),
          state,
          ...(reason && { message: messageOf(reason, reader) }),
        }))
        .sort((a, b) => a.name.localeCompare(b.name)),
      problems: problems.map(({ severity, reason }) => ({
        code: reason.code,
        severity,
        message: messageOf(reason, reader),
      })),
    });
  }
}

function withoutToken({ encryptedToken: _token, ...hook }: FloatingIpHook): FloatingIpView['hook'] {
  return hook;
}

function detailOf({ address, hook }: FloatingIp): string {
  return `${address} by ${hook === undefined ? 'VRRP' : `a hook at ${new URL(hook.statusUrl).host}`}`;
}
