/** Formats an actor for display. Users and the root user of a host appear by name, while tokens and nodes keep their prefix. */
export function principalName(principal: string): string {
  return principal.replace(/^(?:user|local):/, '');
}
