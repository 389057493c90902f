import {
  chmodSync,
  copyFileSync,
  existsSync,
  linkSync,
  lstatSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  readlinkSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  type Stats,
} from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';

/** A built Skep: a directory laid out like the checkout, and the Node binary that runs it. */
export interface Program {
  readonly root: string;
  readonly node: string;
}

/** Build outputs and data that swarmd and the manager load. */
const BUILT = [
  'package.json',
  'agent/dist',
  'apps/manager/dist',
  'apps/console/out',
  'prisma/migrations',
  'postgres',
];

/** Native packages, which are not bundled. Their dependencies are added. */
const PACKAGES = ['koffi', '@node-rs/argon2'];

/** Path of the Node binary in a copy. */
const NODE = 'bin/node';

/**
 * Returns a program that the manager's unprivileged user can run: `source` itself if possible, otherwise a
 * world-readable copy at `destination`. An existing copy is reused. The permissions of `source` never change.
 *
 * Directories above `source.root` do not matter, because swarmd bind-mounts the root for the manager.
 */
export function readableProgram(source: Program, destination: string): Program {
  if (existsSync(destination)) {
    return programAt(destination);
  }
  const isNodeInside = source.node.startsWith(`${source.root}/`);
  const isNodeReadable = isNodeInside
    ? isReadableFrom(source.root, relative(source.root, source.node))
    : isReadableFrom('/', source.node.slice(1));
  const isReadable = isNodeReadable && pathsOf(source).every((path) => isReadableFrom(source.root, path));
  return isReadable ? source : copyProgram(source, destination);
}

/** Makes a world-readable copy at `destination`, which must not exist. Do not edit its files: they may be hard links. */
export function copyProgram(source: Program, destination: string): Program {
  // The rename keeps an interrupted copy from being reused.
  const partial = `${destination}.partial`;
  rmSync(partial, { recursive: true, force: true });
  for (const path of pathsOf(source)) {
    copyReadable(join(source.root, path), join(partial, path));
  }
  copyReadable(source.node, join(partial, NODE));
  for (const library of librariesOf(source.node)) {
    copyReadable(library, join(partial, 'lib', basename(library)));
  }
  renameSync(partial, destination);
  return programAt(destination);
}

/** Returns the libraries of the pinned conda-forge build, which are next to its `bin`. Other builds have none there. */
function librariesOf(node: string): string[] {
  const folder = join(dirname(dirname(node)), 'lib');
  const names = existsSync(folder) ? readdirSync(folder) : [];
  const isOwn = names.some((name) => name.startsWith('libnode.so'));
  return isOwn ? names.filter((name) => /\.so\.[\d.]+$/.test(name)).map((name) => join(folder, name)) : [];
}

const programAt = (root: string): Program => ({ root, node: join(root, NODE) });

function pathsOf({ root }: Program): readonly string[] {
  return [...BUILT, ...packagePaths(root)].filter((path) => existsSync(join(root, path)));
}

/** Whether other users can reach `path` from `root`, and read everything below it. */
function isReadableFrom(root: string, path: string): boolean {
  const parts = path.split('/');
  const parents = parts.map((_part, depth) => lstatSync(join(root, ...parts.slice(0, depth))));
  return (
    parents.every((parent) => parent.isDirectory() && (parent.mode & 0o001) !== 0) &&
    !lstatSync(join(root, path)).isSymbolicLink() &&
    isTreeReadable(join(root, path))
  );
}

function isTreeReadable(path: string): boolean {
  const stat = lstatSync(path);
  if (stat.isSymbolicLink()) {
    return isLinkToSibling(path);
  }
  return (
    isWorldReadable(stat) &&
    (!stat.isDirectory() || readdirSync(path).every((name) => isTreeReadable(join(path, name))))
  );
}

/** Such links (shared libraries have them) stay valid in a bind mount and in a copy. Any other link may not. */
function isLinkToSibling(path: string): boolean {
  return lstatSync(path).isSymbolicLink() && !readlinkSync(path).includes('/');
}

const isExecutable = (stat: Stats): boolean => stat.isDirectory() || (stat.mode & 0o100) !== 0;

function isWorldReadable(stat: Stats): boolean {
  const needed = isExecutable(stat) ? 0o005 : 0o004;
  return (stat.mode & needed) === needed;
}

/** Paths of {@link PACKAGES} and of their installed dependencies, relative to `root`. */
function packagePaths(root: string): string[] {
  const found = new Set<string>();
  const queue = [...PACKAGES];
  for (let name = queue.pop(); name !== undefined; name = queue.pop()) {
    const path = join('node_modules', name);
    const manifest = join(root, path, 'package.json');
    if (found.has(path) || !existsSync(manifest)) {
      continue;
    }
    found.add(path);
    const { dependencies, optionalDependencies } = JSON.parse(readFileSync(manifest, 'utf8')) as {
      dependencies?: Record<string, string>;
      optionalDependencies?: Record<string, string>;
    };
    queue.push(...Object.keys({ ...dependencies, ...optionalDependencies }));
  }
  return [...found];
}

/** Copies a tree with world-readable modes, whatever the umask. Files that have such a mode already are hard-linked. */
function copyReadable(from: string, to: string): void {
  makeReadableDirectory(dirname(to));
  const stat = statSync(from);
  if (stat.isDirectory()) {
    makeReadableDirectory(to);
    for (const name of readdirSync(from)) {
      if (isLinkToSibling(join(from, name))) {
        symlinkSync(readlinkSync(join(from, name)), join(to, name));
      } else {
        copyReadable(join(from, name), join(to, name));
      }
    }
  } else if (!isWorldReadable(stat) || !tryHardLink(realpathSync(from), to)) {
    copyFileSync(from, to);
    chmodSync(to, isExecutable(stat) ? 0o755 : 0o644);
  }
}

function makeReadableDirectory(path: string): void {
  if (!existsSync(path)) {
    makeReadableDirectory(dirname(path));
    mkdirSync(path);
    chmodSync(path, 0o755);
  }
}

/** Returns false if the link is impossible, usually because the two paths are on different file systems. */
function tryHardLink(from: string, to: string): boolean {
  try {
    linkSync(from, to);
    return true;
  } catch {
    return false;
  }
}
