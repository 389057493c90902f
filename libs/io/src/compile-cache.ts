const { existsSync, mkdirSync, realpathSync, statSync } = process.getBuiltinModule('node:fs');
const { basename, dirname, join, resolve } = process.getBuiltinModule('node:path');

const WRITABLE_BY_OTHERS = 0o022;
const STICKY = 0o1000;

/**
 * Enables Node's compile cache in `directory`, unless another user could change it: the cache is code that this process
 * runs. The cache only saves time, so a directory that cannot be created is not an error.
 */
export function enablePrivateCompileCache(directory: string): void {
  const path = createPrivateDirectory(directory);
  if (path !== undefined) {
    process.getBuiltinModule('node:module').enableCompileCache(path);
  }
}

/**
 * Creates a directory that only this user and root can change or replace, and returns its real path. Creates nothing in
 * another user's directory, such as the home directory that `sudo -E` passes on.
 */
export function createPrivateDirectory(directory: string): string | undefined {
  try {
    const path = createBelowTrusted(resolve(directory));
    return path !== undefined && (statSync(path).mode & WRITABLE_BY_OTHERS) === 0 ? path : undefined;
  } catch {
    // The parent directory is read-only, or the disk is full.
    return undefined;
  }
}

function createBelowTrusted(path: string): string | undefined {
  if (!existsSync(path)) {
    const parent = createBelowTrusted(dirname(path));
    if (parent === undefined) {
      return undefined;
    }
    mkdirSync(join(parent, basename(path)), { mode: 0o700, recursive: true });
  }
  const real = realpathSync.native(path);
  return isTrusted(real) ? real : undefined;
}

function isTrusted(path: string): boolean {
  const { uid, mode } = statSync(path);
  return (
    (uid === 0 || uid === process.getuid?.()) &&
    ((mode & WRITABLE_BY_OTHERS) === 0 || (mode & STICKY) !== 0) &&
    (dirname(path) === path || isTrusted(dirname(path)))
  );
}
