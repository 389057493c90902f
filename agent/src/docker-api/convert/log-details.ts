import { logAttributes, logTag, type LoggedContainer } from '../../engine/api/log-attributes.ts';

/** The prefix of `docker logs --details`: the labels, variables and tag that the log options select. */
export function logDetails(container: LoggedContainer): string {
  const details = new URLSearchParams(logAttributes(container));
  if (container.config.logging?.options?.['tag']) {
    details.set('tag', logTag(container));
  }
  details.sort();
  return details.toString().replaceAll('&', ',');
}
