import { SwarmError } from '@skep/kernel';

const REASON = 'unknown_route';

/** The error for a path that this manager does not serve. Managers of 0.2.0 recognise it by "no such address". */
export function unknownRoute(): SwarmError {
  return new SwarmError(
    'not_found',
    'unknown API route (no such address); GET /api/v1/openapi.json lists all routes',
    {
      details: { reason: REASON },
    },
  );
}

/** Whether the body of a 404 response says that the route does not exist, rather than an object. */
export function isUnknownRoute(body: Uint8Array): boolean {
  try {
    const { detail, details } = JSON.parse(Buffer.from(body).toString()) as {
      readonly detail?: unknown;
      readonly details?: { readonly reason?: unknown };
    };
    return details?.reason === REASON || isLegacyUnknownRoute(detail);
  } catch {
    return false;
  }
}

/** Whether a problem's `detail` is what 0.1.0 and 0.2.0 send for an unknown route. They send no code for it. */
function isLegacyUnknownRoute(detail: unknown): boolean {
  return detail === 'no such address' || detail === 'no such address; GET /api/v1/openapi.json lists them';
}
