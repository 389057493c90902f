import type { Service } from '@skep/model';

import type { Reason } from './explain.ts';

/** Returns the failure of a service's image watch, if there is one. Its tasks can be healthy and still be outdated. */
export function imageWatchReasons({ spec, redeploy }: Pick<Service, 'spec' | 'redeploy'>): Reason[] {
  const error = redeploy?.watchError?.message;
  return error === undefined ? [] : [{ code: 'service.watchFailing', params: { service: spec.name, error } }];
}
