const KEY = 'skep.sso';

/** A sign-in that waits for the provider. It is stored per tab, so no other tab can complete it. */
interface SsoRequest {
  readonly request: string;
  /** The path to open afterwards. */
  readonly next: string;
}

export function saveSsoRequest(request: SsoRequest): void {
  sessionStorage.setItem(KEY, JSON.stringify(request));
}

/** Returns the stored request, and removes it. */
export function takeSsoRequest(): SsoRequest | undefined {
  const text = sessionStorage.getItem(KEY);
  sessionStorage.removeItem(KEY);
  return text === null ? undefined : (JSON.parse(text) as SsoRequest);
}
