export { decryptCredentials, encryptCredentials, type ChannelCredentials } from './channel-credentials.ts';
export type { Message } from './message.ts';
export {
  notificationDuties,
  type NotificationLoop,
  type NotificationPorts,
} from './notification-controller.ts';
export { sendMessage } from './senders/send-message.ts';
