import { findDebianClient } from '@skep/lab/clients';

/** Returns the path of Debian's newest buildx, which also runs without the docker CLI. */
export function requireBuildx(): string {
  const buildx = findDebianClient('buildx-of-today');
  if (buildx === undefined) {
    throw new Error("Debian's docker-buildx package could not be fetched");
  }
  return buildx;
}
