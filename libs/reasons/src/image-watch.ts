import type { Service } from '@skep/model';

import type { Finding } from './explain.ts';

/** Returns the failure of a service's image watch, if there is one. Its tasks can be healthy and still be outdated. */
export function imageWatchFindings({ spec, redeploy }: Pick<Service, 'spec' | 'redeploy'>): Finding[] {
  const error = redeploy?.watchError?.message;
  return error === undefined ? [] : [{ code: 'service.watchFailing', params: { service: spec.name, error } }];
}
