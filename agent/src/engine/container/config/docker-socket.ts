/**
 * Returns the host path for a bind mount. Docker's default socket path is redirected to this engine's socket, also if
 * dockerd listens there: a container that mounts it expects the engine that runs the container.
 */
export function bindSourceOf(source: string, apiSocket: string | undefined): string {
  return /^(\/var)?\/run\/docker\.sock$/.test(source) ? (apiSocket ?? source) : source;
}
