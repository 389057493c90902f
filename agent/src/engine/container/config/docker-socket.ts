import { statSync } from 'node:fs';

const isSocket = (path: string): boolean => statSync(path, { throwIfNoEntry: false })?.isSocket() === true;

/**
 * Returns the host path for a bind mount. Docker's default socket path is redirected to this engine's socket, unless
 * another engine has a socket there.
 */
export function bindSourceOf(source: string, apiSocket: string | undefined, exists = isSocket): string {
  const isDockerSocket = /^(\/var)?\/run\/docker\.sock$/.test(source);
  return isDockerSocket && apiSocket !== undefined && !exists(source) ? apiSocket : source;
}
