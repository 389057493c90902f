import type { WireProxy } from '@skep/wire';

import { MAP_FILE } from './http-rules.ts';

export const HEALTH_PATH = '/.well-known/skep/health';
const DRAINING_KEY = '/draining/';
const IS_DRAINING = `{ str(${DRAINING_KEY}),map_beg(${MAP_FILE}) -m found }`;

/** Answers the health checks of load balancers in a frontend. Unlike a rule, this costs other requests nothing. */
export const HEALTH_MONITOR: readonly string[] = [
  `monitor-uri ${HEALTH_PATH}`,
  `monitor fail if ${IS_DRAINING}`,
];

/** The same for a backend, which cannot have a monitor. */
export const HEALTH_RULES: readonly string[] = [
  `http-request return status 503 if { path ${HEALTH_PATH} } ${IS_DRAINING}`,
  `http-request return status 200 if { path ${HEALTH_PATH} }`,
];

/** Returns the node's state as lines of the map, so that a drain needs no reload. */
export function healthEntries({ isDraining }: WireProxy): string[] {
  return isDraining === true ? [`${DRAINING_KEY} yes`] : [];
}
