let taken: URLSearchParams | undefined;

/**
 * Returns the parameters in the URL fragment, which never reaches server logs, and removes a token from the address
 * bar.
 */
export function takeFragment(): URLSearchParams {
  if (taken !== undefined) {
    return taken;
  }
  taken = new URLSearchParams(window.location.hash.slice(1));
  if (taken.has('token')) {
    window.history.replaceState(null, '', window.location.pathname);
  }
  return taken;
}
