/** Mounts, namespaces and the root directory. The system call numbers are the same on all architectures. */
import { bind, bindSyscall } from './bind.ts';

export const mount = bind(
  'int mount(const char *source, const char *target, const char *type, unsigned long flags, const char *data)',
);
export const umount2 = bind('int umount2(const char *target, int flags)');
export const statvfs = bind('int statvfs(const char *path, void *result)');

export const openTree = bindSyscall(428, 'int dirfd, const char *path, unsigned int flags');
export const moveMount = bindSyscall(
  429,
  'int fromDirfd, const char *from, int toDirfd, const char *to, unsigned int flags',
);
export const fsopen = bindSyscall(430, 'const char *type, unsigned int flags');
export const fsconfig = bindSyscall(
  431,
  'int fd, unsigned int command, const char *key, const void *value, int extra',
);
export const fsmount = bindSyscall(432, 'int fd, unsigned int flags, unsigned int attributes');
export const mountSetattr = bindSyscall(
  442,
  'int dirfd, const char *path, unsigned int flags, const void *attributes, size_t size',
);

/** These two affect only the calling thread. */
export const unshare = bind('int unshare(int flags)');
export const setns = bind('int setns(int fd, int type)');

/** These three affect all threads, unless the calling thread has called `unshare(CLONE_FS)`. */
export const chroot = bind('int chroot(const char *path)');
export const chdir = bind('int chdir(const char *path)');
export const fchdir = bind('int fchdir(int fd)');
