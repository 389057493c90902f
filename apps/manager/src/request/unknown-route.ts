import { SwarmError, isRecord, tryParseJson } from '@skep/kernel';

const REASON = 'unknown_route';

/** The error for a path that this manager does not serve. */
export function unknownRoute(): SwarmError {
  return new SwarmError('not_found', 'unknown API route; GET /api/v1/openapi.json lists all routes', {
    details: { reason: REASON },
  });
}

/** Whether the body of a 404 response says that the route does not exist, rather than an object. */
export function isUnknownRoute(body: Uint8Array): boolean {
  const problem = tryParseJson(Buffer.from(body).toString());
  const { details } = isRecord(problem) ? problem : {};
  return isRecord(details) && details['reason'] === REASON;
}
