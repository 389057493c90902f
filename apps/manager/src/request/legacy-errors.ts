/** Whether a problem's `detail` is what 0.1.0 and 0.2.0 send for an unknown route. They send no code for it. */
export function isLegacyUnknownRoute(detail: unknown): boolean {
  return detail === 'no such address' || detail === 'no such address; GET /api/v1/openapi.json lists them';
}
