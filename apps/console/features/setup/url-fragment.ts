let cached: URLSearchParams | undefined;

/**
 * Returns the parameters in the URL fragment, which never reaches server logs, and removes a token from the address
 * bar.
 */
export function takeFragment(): URLSearchParams {
  if (cached !== undefined) {
    return cached;
  }
  cached = new URLSearchParams(window.location.hash.slice(1));
  if (cached.has('token')) {
    window.history.replaceState(null, '', window.location.pathname);
  }
  return cached;
}
