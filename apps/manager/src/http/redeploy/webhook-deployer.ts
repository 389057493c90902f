import { Inject, Injectable } from '@nestjs/common';
import type { RedeployResult } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { commitRedeploy, planRedeploy, redeployChange } from '@skep/controlplane/redeploy';
import { SwarmError, defined, isSwarmError, type Clock } from '@skep/kernel';
import { taggedNameOf, type Service, type ServiceWebhook } from '@skep/model';
import { resolveService } from '@skep/orchestrator/core/commands/resolve';
import { assertNotQuarantined } from '@skep/orchestrator/features/releases/quarantined-service';
import type { ReadTx } from '@skep/store';

import { authorize } from '../../access/authorization.ts';
import { AuditLog } from '../../audit/audit-log.ts';
import { Writer } from '../../audit/writer.ts';
import { Ids } from '../../core/ids.ts';
import { CLOCK, UNFILTERED_CONTROL_PLANE } from '../../core/tokens.ts';
import { RateLimiter } from '../../request/rate-limiter.ts';
import type { Caller } from '../../request/request-context.ts';
import { callerFor } from '../stacks/git-authorizer.ts';
import { TagResolver } from './tag-resolver.ts';

/** Maximum number of calls per service and minute. Each one sends a request to the registry. */
const CALLS_MAX = 30;
/** A call starts again if another change of the service overtakes it. */
const ATTEMPTS_MAX = 3;

/** An authenticated call of a webhook. */
interface WebhookCall {
  readonly serviceId: string;
  readonly webhook: ServiceWebhook;
  readonly tag: string | undefined;
  /** A registry repeats a notification until it succeeds, and holds back all later ones. */
  readonly isNotification: boolean;
  readonly from: string;
  readonly requestId: string;
}

/** Redeploys services for webhook calls, on the leader. */
@Injectable()
export class WebhookDeployer {
  readonly #limit = new RateLimiter(CALLS_MAX);

  constructor(
    @Inject(UNFILTERED_CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(AuditLog) private readonly audit: AuditLog,
    @Inject(Ids) private readonly ids: Ids,
    @Inject(TagResolver) private readonly images: TagResolver,
  ) {}

  /** Updates the service if its tag has a new digest. Updates and failures are audited. */
  async redeploy(call: WebhookCall): Promise<RedeployResult> {
    this.#assertBelowLimit(call.serviceId);
    // A deposed leader must not report "unchanged" from stale state.
    await this.controlPlane.catchUp();
    const { id, spec } = this.controlPlane.view((tx) => resolveService(tx, call.serviceId));
    const caller = webhookCaller(call, spec.name);
    for (let attempt = 1; ; attempt += 1) {
      try {
        return await this.#attempt(call, caller);
      } catch (error) {
        if (isSwarmError(error, 'version_conflict') && attempt < ATTEMPTS_MAX) {
          continue;
        }
        if (isSwarmError(error) && error.code !== 'not_leader') {
          await this.audit.record(caller, {
            action: 'service.redeploy',
            target: { kind: 'service', id, name: spec.name },
            outcome: error.code === 'permission_denied' ? 'denied' : 'failed',
            detail: error.message.slice(0, 2000),
          });
        }
        throw error;
      }
    }
  }

  #assertBelowLimit(serviceId: string): void {
    const retryAfterSeconds = this.#limit.waitSeconds(serviceId, this.clock.nowMs());
    if (retryAfterSeconds !== undefined) {
      throw new SwarmError(
        'resource_exhausted',
        `the webhook accepts ${String(CALLS_MAX)} calls per minute; try again in ${String(retryAfterSeconds)}s`,
        { details: { retryAfterSeconds } },
      );
    }
    this.#limit.record(serviceId, this.clock.nowMs());
  }

  async #attempt(call: WebhookCall, caller: Caller): Promise<RedeployResult> {
    const service = this.controlPlane.view((tx) => this.#authorize(tx, call, caller));
    const tag = tagToDeploy(service, call.tag);
    const plan = await planRedeploy(this.images, { trigger: 'webhook', service, tag });
    const { image, decision } = plan;
    if (decision.type === 'unchanged') {
      return resultOf('unchanged', service, `the service already has the digest of ${tag}`);
    }
    if (decision.type === 'rolledBack') {
      const message = `${image} was rolled back; push a new image, or deploy this one with "swarm service update --image ${image} ${service.spec.name}"`;
      if (call.isNotification) {
        return resultOf('ignored', service, message);
      }
      throw new SwarmError('failed_precondition', message);
    }
    const id = this.ids.newId();
    const { value } = await this.writer.write<Service>(caller, redeployChange(plan, caller.actor), (tx) => {
      this.#authorize(tx, call, caller);
      return commitRedeploy(tx, plan, caller.actor, id);
    });
    const deploymentId = this.controlPlane.view((tx) => tx.get('deployment', id)?.id);
    return defined({ ...resultOf('updated', value, `the update to ${image} has started`), deploymentId });
  }

  /** Returns the service. @throws SwarmError `permission_denied` if the secret was replaced, or its owner may no longer deploy. */
  #authorize(tx: ReadTx, { serviceId, webhook }: WebhookCall, { principal, access }: Caller): Service {
    const service = resolveService(tx, serviceId);
    if (service.webhookId !== webhook.id) {
      throw new SwarmError('permission_denied', 'the webhook was rotated or removed during the request');
    }
    assertNotQuarantined(service, `redeploy ${service.spec.name}`);
    try {
      authorize(tx, principal, { access, nowMs: this.clock.nowMs() });
    } catch (error) {
      throw isSwarmError(error)
        ? new SwarmError(
            'permission_denied',
            `the owner of the webhook, ${webhook.owner.actor}, can no longer deploy: ${error.message}; to take it over, run "swarm service webhook rotate ${service.spec.name}"`,
          )
        : error;
    }
    return service;
  }
}

/** The history names the webhook as the actor. The permissions are those of its owner. */
function webhookCaller({ webhook, from, requestId }: WebhookCall, serviceName: string): Caller {
  const actor = { name: `webhook:${serviceName}`, from, via: 'api' } as const;
  const { principal } = callerFor(webhook.owner, from, requestId);
  return {
    principal: { ...principal, id: actor.name, via: actor.via },
    actor,
    requestId,
    access: 'service.write',
  };
}

/** Returns `name:tag` in the repository of the service. @throws SwarmError `failed_precondition` if there is no tag. */
export function tagToDeploy({ spec }: Service, tag: string | undefined): string {
  const tagged = taggedNameOf(spec.task.container.image, tag);
  if (tagged === undefined) {
    throw new SwarmError(
      'failed_precondition',
      `the image of service ${spec.name} has a digest but no tag; add ?tag=TAG to the URL`,
    );
  }
  return tagged;
}

export function resultOf(
  result: RedeployResult['result'],
  { spec, updateStatus }: Service,
  message: string,
): RedeployResult {
  const { image } = spec.task.container;
  return defined({ result, message, service: spec.name, image, updateState: updateStatus?.state });
}
