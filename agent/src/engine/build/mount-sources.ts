import { posix } from 'node:path';

/*
 * Old builders join a mount's source to its context, stage or image and follow symbolic links on the host. So they are
 * told to mount the root, with a key for the source in front of the target. The mount guard then resolves the source.
 */

/** The directory below which old builders are told that their mounts are. */
export const KEPT_PREFIX = '/.mounts';

const KEYED_TARGET = /^\/\.mounts-([0-9a-f]{16})(\/.*)?$/s;
/** The kernel's limit. */
const LINKS_MAX = 40;

/** The sources of a build's mounts, by key. */
export type MountSources = Readonly<Record<string, string>>;

export interface RuntimeMount {
  readonly destination: string;
  readonly source?: string;
}

/** Returns the target of a symbolic link, null for any other file, and undefined if the path does not exist. */
export type ReadLink = (path: string) => string | null | undefined;

/** The target that the builder receives for a mount whose source has `key`. */
export function keyedTarget(key: string, target: string): string {
  return `${KEPT_PREFIX}-${key}${target}`;
}

/** Returns the mounts of a step with their real sources, outer ones first, or the source that does not exist. */
export function resolveMounts(
  mounts: readonly RuntimeMount[],
  sources: MountSources,
  readLink: ReadLink,
): { readonly mounts: readonly RuntimeMount[] } | { readonly missing: string } {
  const resolved: RuntimeMount[] = [];
  for (const mount of mounts) {
    const [, key = '', target = '/'] = KEYED_TARGET.exec(mount.destination) ?? [];
    const path = sources[key];
    if (path === undefined || mount.source === undefined) {
      resolved.push(mount);
      continue;
    }
    const source = resolveInRoot(mount.source, path, readLink);
    if (source === undefined) {
      return { missing: path };
    }
    resolved.push({ ...mount, source, destination: `${KEPT_PREFIX}${target}` });
  }
  return { mounts: resolved.sort((a, b) => depthOf(a) - depthOf(b)) };
}

function depthOf({ destination }: RuntimeMount): number {
  const names = posix.normalize(destination).split('/');
  return names.filter((name) => name !== '' && `/${name}` !== KEPT_PREFIX).length;
}

/** Resolves a path as if `root` were `/`. */
function resolveInRoot(root: string, path: string, readLink: ReadLink): string | undefined {
  const pending = path.split('/');
  let resolved: string[] = [];
  let links = 0;
  for (let name = pending.shift(); name !== undefined; name = pending.shift()) {
    if (name === '..') {
      resolved.pop();
    } else if (name !== '' && name !== '.') {
      const target = readLink([root, ...resolved, name].join('/'));
      links += target === null ? 0 : 1;
      if (target === undefined || links > LINKS_MAX) {
        return undefined;
      }
      if (target === null) {
        resolved.push(name);
      } else {
        resolved = target.startsWith('/') ? [] : resolved;
        pending.unshift(...target.split('/'));
      }
    }
  }
  return [root, ...resolved].join('/');
}
