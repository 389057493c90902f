import { useEffect, useState } from 'react';

let cached: URLSearchParams | undefined;

/**
 * Returns the parameters in the URL fragment, which never reaches server logs, and removes a token from the address
 * bar.
 */
function takeFragment(): URLSearchParams {
  if (cached !== undefined) {
    return cached;
  }
  cached = new URLSearchParams(window.location.hash.slice(1));
  if (cached.has('token')) {
    window.history.replaceState(null, '', window.location.pathname);
  }
  return cached;
}

/** Returns the parameters of a one-time link. The browser does not load a new link that differs only in its fragment. */
export function useLinkParameters(): URLSearchParams {
  const [parameters] = useState(takeFragment);
  useEffect(() => {
    const reload = () => window.location.reload();
    window.addEventListener('hashchange', reload);
    return () => window.removeEventListener('hashchange', reload);
  }, []);
  return parameters;
}
