import type { NotificationChannelView } from '@skep/contract';
import type { NotificationChannel } from '@skep/model';

/** Returns the settings of a channel without its credentials. */
export function toChannelSettings(channel: NotificationChannel): Omit<NotificationChannelView, 'waiting'> {
  const { sealed: _sealed, place, least, ...rest } = channel;
  if (place.type === 'email') {
    return { ...rest, destination: place, minSeverity: least };
  }
  const { form, ...webhook } = place;
  return { ...rest, destination: { ...webhook, format: form }, minSeverity: least };
}
