/** Key prefix of one-time events, which are never resolved. */
export const EVENT_PREFIX = 'news:';
export const isOneTimeEvent = (key: string): boolean => key.startsWith(EVENT_PREFIX);
/** Older one-time events are not sent. */
export const EVENT_MAX_AGE_MS = 900_000;
