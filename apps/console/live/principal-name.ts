/** Formats a principal for display. Users appear by name, while tokens and nodes keep their prefix. */
export function principalName(principal: string): string {
  return principal.replace(/^user:/, '');
}
