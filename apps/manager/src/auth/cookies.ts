/**
 * Returns the name of the session cookie. The `__Host-` prefix binds it to this origin and requires TLS, which loopback
 * HTTP lacks.
 */
export function sessionCookieName(isSecure: boolean): string {
  return isSecure ? '__Host-sid' : 'sid';
}

export interface SessionCookie {
  readonly isSecure: boolean;
  readonly value: string;
  /** 0 removes the cookie. */
  readonly maxAgeSeconds: number;
}

export function formatSessionCookie(cookie: SessionCookie): string {
  const attributes = ['Path=/', 'HttpOnly', 'SameSite=Strict', `Max-Age=${String(cookie.maxAgeSeconds)}`];
  if (cookie.isSecure) {
    attributes.push('Secure');
  }
  return [`${sessionCookieName(cookie.isSecure)}=${cookie.value}`, ...attributes].join('; ');
}

export function readCookie(header: string | undefined, name: string): string | undefined {
  for (const part of (header ?? '').split(';')) {
    const equals = part.indexOf('=');
    if (equals > 0 && part.slice(0, equals).trim() === name) {
      return part.slice(equals + 1).trim();
    }
  }
  return undefined;
}
