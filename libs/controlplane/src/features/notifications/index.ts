export {
  decryptCredentials,
  encryptCredentials,
  type ChannelCredentials,
} from '../../cluster/credentials/channel-credentials.ts';
export type { Message } from './message.ts';
export { notificationDuties, type NotificationLoop } from './notification-controller.ts';
export { DEFAULT_EGRESS, type EgressPolicy } from './senders/egress-policy.ts';
export { sendHeartbeat, sendMessage } from './senders/send-message.ts';
export { heartbeatLoop, type HeartbeatLoop } from './heartbeat-controller.ts';
export { OutageFile } from './outage-file.ts';
export { quorumNotifier } from './quorum-notifier.ts';
export { callUrl } from './senders/send-webhook.ts';
