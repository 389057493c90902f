import { execFileSync } from 'node:child_process';
import { createHash, type Hash } from 'node:crypto';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import koffi from 'koffi';
import { onTestFinished } from 'vitest';

import type { Prng } from '@skep/kernel';

const libc = koffi.load('libc.so.6');
const llistxattr = libc.func('long llistxattr(const void *path, void *list, size_t size)');
const lgetxattr = libc.func('long lgetxattr(const void *path, const char *name, void *value, size_t size)');
const lsetxattr = libc.func(
  'int lsetxattr(const void *path, const char *name, const void *value, size_t size, int flags)',
);
const lremovexattr = libc.func('int lremovexattr(const void *path, const char *name)');
const mknod = libc.func('int mknod(const void *path, unsigned int mode, unsigned long device)');

const raw = (path: string): Buffer => Buffer.from(path, 'latin1');
const cPath = (path: string): Buffer => raw(`${path}\0`);

/** `a-b` and `a.b` sort between `a` and `a/x` as strings, but not in depth-first order. */
const NAMES = ['a', 'a-b', 'a.b', 'b', 'c', '\u00ff\u00fe', 'new\nline'];
const SIZES = [0, 1, 4096, 32_768, 65_535, 65_536, 65_537, 300_000, 1_200_000];
/** user::rwx, user:1234:r--, group::r-x, mask::r-x, other::--- */
const ACL = Buffer.from(
  '0200000001000700ffffffff02000400d204000004000500ffffffff10000500ffffffff20000000ffffffff',
  'hex',
);
const XATTRS: [string, Buffer][] = [
  ['user.note', Buffer.from('one')],
  ['user.note', Buffer.alloc(0)],
  ['trusted.note', Buffer.from([0, 255])],
  ['security.capability', Buffer.from('0100000200040000000000000000000000000000', 'hex')],
  ['system.posix_acl_access', ACL],
  ['system.posix_acl_default', ACL],
];

/** Creates a directory for the current test, optionally with a file system mounted on it. */
export function testDirectory(...mountArguments: string[]): string {
  const path = fs.mkdtempSync(join(tmpdir(), 'skep-sync-'));
  if (mountArguments.length > 0) {
    execFileSync('mount', [...mountArguments, path]);
  }
  onTestFinished(() => {
    if (mountArguments.length > 0) {
      execFileSync('umount', [path]);
    }
    execFileSync('rm', ['-rf', path]);
  });
  return path;
}

export function overwrite(path: fs.PathLike, offset: number, bytes: Uint8Array): void {
  const fd = fs.openSync(path, 'r+');
  fs.writeSync(fd, bytes, 0, bytes.length, offset);
  fs.closeSync(fd);
}

function listPaths(path: string): string[] {
  const names = fs.lstatSync(raw(path)).isDirectory() ? fs.readdirSync(raw(path), 'latin1').sort() : [];
  return [path, ...names.flatMap((name) => listPaths(`${path}/${name}`))];
}

function xattrsOf(path: string): string[] {
  const buffer = Buffer.alloc(4096);
  const list = buffer.toString('latin1', 0, llistxattr(cPath(path), buffer, buffer.length) as number);
  return list
    .split('\0')
    .filter((name) => XATTRS.some(([known]) => known === name))
    .sort()
    .map(
      (name) =>
        `${name}=${buffer.toString('hex', 0, lgetxattr(cPath(path), name, buffer, buffer.length) as number)}`,
    );
}

function sha1(bytes: Uint8Array): Hash {
  return createHash('sha1').update(bytes);
}

/** Describes everything that a copy must keep. Shares no code with the implementation. */
export function describeTree(root: string): Record<string, unknown> {
  const firstNames = new Map<bigint, string>();
  const tree: Record<string, unknown> = {};
  for (const path of listPaths(root)) {
    const name = path.slice(root.length);
    const stat = fs.lstatSync(raw(path), { bigint: true });
    firstNames.set(stat.ino, firstNames.get(stat.ino) ?? name);
    tree[name] = {
      stat: [stat.mode.toString(8), stat.uid, stat.gid, stat.mtimeNs, stat.rdev].join(' '),
      inode: firstNames.get(stat.ino),
      xattrs: xattrsOf(path),
      content: stat.isFile() ? sha1(fs.readFileSync(raw(path))).digest('hex') : '',
      target: stat.isSymbolicLink() ? fs.readlinkSync(raw(path), 'latin1') : '',
    };
  }
  return tree;
}

function content(random: Prng): Buffer {
  const seed = sha1(raw(String(random.nextBits64()))).digest();
  return Buffer.alloc(random.pick(SIZES), random.chance(0.25) ? 0 : seed);
}

function create(path: string, random: Prng, linkable: string[]): void {
  const link = (): void => {
    if (linkable.length > 0) {
      fs.linkSync(raw(random.pick(linkable)), raw(path));
    }
  };
  const file = (): void => {
    fs.writeFileSync(raw(path), content(random));
  };
  const directory = (): void => {
    fs.mkdirSync(raw(path));
  };
  random.pick<() => void>([
    file,
    file,
    file,
    directory,
    directory,
    link,
    link,
    (): void => {
      fs.symlinkSync(raw(random.pick(NAMES)), raw(path));
    },
    (): void => {
      mknod(cPath(path), fs.constants.S_IFIFO | 0o640, 0);
    },
    (): void => {
      mknod(cPath(path), fs.constants.S_IFCHR | 0o600, 0x103);
    },
  ])();
}

function remove(path: string): void {
  for (const below of listPaths(path).reverse()) {
    (fs.lstatSync(raw(below)).isDirectory() ? fs.rmdirSync : fs.unlinkSync)(raw(below));
  }
}

function changeMetadata(path: string, random: Prng): void {
  const [name, value] = random.pick(XATTRS);
  // The kernel rejects some attributes for some file types, which leaves the file as it is.
  const setXattr = (): void => {
    lsetxattr(cPath(path), name, value, value.length, 0);
  };
  random.pick<() => void>([
    setXattr,
    setXattr,
    setXattr,
    (): void => {
      lremovexattr(cPath(path), name);
    },
    (): void => {
      fs.lchownSync(raw(path), random.nextInt(3) * 1000, random.nextInt(3) * 70_000);
    },
    (): void => {
      fs.lutimesSync(raw(path), 0, new Date(random.nextInt(2e12) - 1e11));
    },
    (): void => {
      if (!fs.lstatSync(raw(path)).isSymbolicLink()) {
        fs.chmodSync(raw(path), random.nextInt(0o10000));
      }
    },
  ])();
}

/** Makes one random change below `root`. */
export function mutateTree(root: string, random: Prng): void {
  const paths = listPaths(root);
  const directories = paths.filter((path) => fs.lstatSync(raw(path)).isDirectory());
  const files = paths.filter((path) => fs.lstatSync(raw(path)).isFile());
  const choice = random.nextInt(10);
  if (choice < 4) {
    const path = `${random.pick(directories)}/${random.pick(NAMES)}`;
    const others = paths.filter((other) => !`${other}/`.startsWith(`${path}/`));
    if (paths.includes(path)) {
      remove(path);
    }
    const moved = random.pick(others);
    if (random.chance(0.2) && !path.startsWith(`${moved}/`)) {
      fs.renameSync(raw(moved), raw(path));
    } else if (random.chance(0.9)) {
      create(
        path,
        random,
        others.filter((other) => !directories.includes(other)),
      );
    }
  } else if (choice < 7 || files.length === 0) {
    changeMetadata(random.pick(paths), random);
  } else if (choice < 9) {
    overwrite(raw(random.pick(files)), random.pick(SIZES), content(random));
  } else {
    fs.truncateSync(raw(random.pick(files)), random.pick(SIZES));
  }
}
