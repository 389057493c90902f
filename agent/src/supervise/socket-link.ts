import { lstatSync, mkdirSync, readlinkSync, symlinkSync, unlinkSync } from 'node:fs';
import { dirname } from 'node:path';

/** Makes a socket reachable at a second path. False when something else is there: another engine's socket stays. */
export function linkSocket(link: string, socket: string): boolean {
  if (lstatSync(link, { throwIfNoEntry: false }) !== undefined) {
    return isLinkTo(link, socket);
  }
  mkdirSync(dirname(link), { recursive: true });
  symlinkSync(socket, link);
  return true;
}

/** Takes away what {@link linkSocket} made, and nothing else. */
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

const USUAL_SOCKET = '/var/run/docker.sock';

/**
 * Makes the Docker API reachable where the setting `docker-socket` wants it. For `auto` that is the usual place, which is
 * left to Docker where it is installed. Answers the link; a warning when a place that somebody named is taken.
 */
export function offerSocket(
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
    unlinkSocket(USUAL_SOCKET, socket);
    return {};
  }
  return linkSocket(USUAL_SOCKET, socket) ? { link: USUAL_SOCKET } : {};
}
