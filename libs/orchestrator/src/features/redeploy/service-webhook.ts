import { SwarmError } from '@skep/kernel';
import type { Service, ServiceWebhook } from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import type { ControlEnv } from '../../core/commands/env.ts';

type WebhookInput = Pick<ServiceWebhook, 'secret' | 'owner'>;

/** Returns the webhook of a service. An object that the service does not refer to is never valid. */
export function webhookOf(tx: ReadTx, { webhookId }: Service): ServiceWebhook | undefined {
  return webhookId === undefined ? undefined : tx.get('serviceWebhook', webhookId);
}

/** @throws SwarmError `already_exists`. */
export function createWebhook(
  tx: WriteTx,
  service: Service,
  input: WebhookInput,
  env: ControlEnv,
): ServiceWebhook {
  const { name } = service.spec;
  if (webhookOf(tx, service) !== undefined) {
    throw new SwarmError(
      'already_exists',
      `service ${name} already has a webhook; to get a new secret, run "swarm service webhook rotate ${name}"`,
    );
  }
  return attachWebhook(tx, service, input, env);
}

/** Replaces the secret and the owner. @throws SwarmError `not_found`. */
export function rotateWebhook(
  tx: WriteTx,
  service: Service,
  input: WebhookInput,
  env: ControlEnv,
): ServiceWebhook {
  tx.remove('serviceWebhook', requireWebhook(tx, service).id);
  return attachWebhook(tx, service, input, env);
}

/** @throws SwarmError `not_found`. */
export function removeWebhook(tx: WriteTx, service: Service): void {
  tx.remove('serviceWebhook', requireWebhook(tx, service).id);
  tx.patch('service', service.id, { webhookId: undefined });
}

/** @throws SwarmError `not_found`. */
export function requireWebhook(tx: ReadTx, service: Service): ServiceWebhook {
  const webhook = webhookOf(tx, service);
  if (webhook === undefined) {
    const { name } = service.spec;
    throw new SwarmError(
      'not_found',
      `service ${name} has no webhook; to create one, run "swarm service webhook create ${name}"`,
    );
  }
  return webhook;
}

/** The write to the service makes concurrent changes conflict. */
function attachWebhook(tx: WriteTx, service: Service, input: WebhookInput, env: ControlEnv): ServiceWebhook {
  const id = env.newId();
  tx.patch('service', service.id, { webhookId: id }, { when: { pendingDelete: null } });
  return tx.create('serviceWebhook', { ...input, id });
}
