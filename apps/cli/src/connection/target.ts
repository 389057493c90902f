import { SwarmError } from '@skep/kernel';

/** The endpoint of a command: the local socket, or a manager over TLS. */
export type Target = (
  | { readonly kind: 'socket'; readonly socketPath: string }
  | { readonly kind: 'tls'; readonly url: string; readonly caPem?: string }
) & {
  readonly token?: string;
  /** The project that requests select, or `*` for all. */
  readonly project?: string;
};

export const DEFAULT_SOCKET = '/run/skep/skep.sock';

/**
 * Parses `unix:///path/to/skep.sock`, `https://manager:8377` or `http://127.0.0.1:8377`.
 * @throws SwarmError `invalid_argument` for anything else.
 */
export function parseHost(text: string): Target {
  // Node.js would replace an empty path with port 80 of localhost.
  if (/^unix:\/\/./.test(text)) {
    return { kind: 'socket', socketPath: text.slice('unix://'.length) };
  }
  const url = URL.parse(text);
  if (url === null || text === 'unix://') {
    throw new SwarmError(
      'invalid_argument',
      `invalid --host "${text}"; use unix:///run/skep/skep.sock or https://manager:8377`,
    );
  }
  const isLoopback = /^(127\.|localhost$|\[::1\]$)/.test(url.hostname);
  if (url.protocol !== 'https:' && !(url.protocol === 'http:' && isLoopback)) {
    throw new SwarmError(
      'invalid_argument',
      `--host "${text}": use https; plain http is accepted on loopback only`,
    );
  }
  return { kind: 'tls', url: url.origin };
}
