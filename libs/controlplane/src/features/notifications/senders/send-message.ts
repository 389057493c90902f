import type { DeliveryPorts } from '../deliver.ts';
import type { HeartbeatPorts } from '../heartbeat-controller.ts';
import { DEFAULT_EGRESS } from './egress-policy.ts';
import { sendMail } from './send-mail.ts';
import { callUrl, sendWebhook } from './send-webhook.ts';

/** Shorter than the time that a follower waits for a forwarded test request. */
const TIMEOUT_MS = 15_000;

/** Delivers a message over the network, to a webhook or by email. */
export const sendMessage: DeliveryPorts['send'] = (destination, credentials, message) => {
  const options = { egress: DEFAULT_EGRESS, timeoutMs: TIMEOUT_MS };
  return destination.type === 'webhook'
    ? sendWebhook(destination, credentials, message, options)
    : sendMail(destination, credentials, message, options);
};

/** Calls a heartbeat URL with GET, which all common monitors accept. */
export const sendHeartbeat: HeartbeatPorts['send'] = async ({ host, caPem }, url) => {
  await callUrl({ url, host, ca: caPem, method: 'GET' }, { egress: DEFAULT_EGRESS, timeoutMs: TIMEOUT_MS });
};
