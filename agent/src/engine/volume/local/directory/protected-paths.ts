import { isWithin } from '../../copies/copy-names.ts';

const KERNEL_TREES = /^\/(?:proc|sys|dev)(?:\/|$)/;
const SYSTEM_PATHS = [
  // With everything below them.
  /^\/(?:boot|run|(?:usr\/(?:local\/)?)?(?:s?bin|lib(?:32|64|x32|exec)?))(?:\/|$)/,
  /^\/etc\/(?:skep|ssh|systemd|pam\.d|security|sudoers\.d|cron\.[^/]+)(?:\/|$)/,
  /^\/var\/lib\/(?:containerd|dpkg|rpm|systemd)(?:\/|$)/,
  // Only the directory itself.
  /^\/(?:etc|home|media|mnt|opt|root|srv|tmp|usr|var)$/,
  /^\/(?:usr\/(?:include|local|share|src)|var\/(?:cache|lib|lib\/docker|log|spool|tmp))$/,
];

/** Returns why a canonical path must not be read or replaced as a data directory. */
export function protectedPathProblem(
  path: string,
  dataRoot: string,
  access: 'read' | 'replace',
): string | undefined {
  if (
    path === '/' ||
    KERNEL_TREES.test(path) ||
    (access === 'replace' && SYSTEM_PATHS.some((pattern) => pattern.test(path)))
  ) {
    return 'is a system directory; keep the data in a dedicated directory';
  }
  return isWithin(path, dataRoot) || isWithin(dataRoot, path)
    ? `overlaps the data root ${dataRoot}; use another path or a named volume`
    : undefined;
}
