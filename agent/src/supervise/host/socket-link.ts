import { lstatSync, mkdirSync, readlinkSync, symlinkSync, unlinkSync } from 'node:fs';
import { dirname } from 'node:path';

/** Creates a symlink to a socket. Returns false if the path is taken, for example by another engine's socket. */
export function linkSocket(link: string, socket: string): boolean {
  if (lstatSync(link, { throwIfNoEntry: false }) !== undefined) {
    return isLinkTo(link, socket);
  }
  mkdirSync(dirname(link), { recursive: true });
  symlinkSync(socket, link);
  return true;
}

/** Removes the link only if it points to `socket`. */
export function unlinkSocket(link: string, socket: string): void {
  if (isLinkTo(link, socket)) {
    unlinkSync(link);
  }
}

function isLinkTo(link: string, socket: string): boolean {
  return (
    lstatSync(link, { throwIfNoEntry: false })?.isSymbolicLink() === true && readlinkSync(link) === socket
  );
}

const DEFAULT_DOCKER_SOCKET = '/var/run/docker.sock';

/**
 * Applies the `docker-socket` setting. `auto` uses Docker's default path unless Docker is installed. Returns the link,
 * or a warning if an explicit path is taken.
 */
export function linkDockerSocket(
  setting: string | undefined,
  socket: string,
  hasDocker: boolean,
): { readonly link?: string; readonly warning?: string } {
  if (setting === undefined) {
    return {};
  }
  if (setting !== 'auto') {
    return linkSocket(setting, socket)
      ? { link: setting }
      : { warning: `docker-socket: ${setting} already exists; remove it if Docker does not use it` };
  }
  if (hasDocker) {
    unlinkSocket(DEFAULT_DOCKER_SOCKET, socket);
    return {};
  }
  return linkSocket(DEFAULT_DOCKER_SOCKET, socket) ? { link: DEFAULT_DOCKER_SOCKET } : {};
}
