/** Processes. The `posix_spawn` functions return an errno value instead of setting it. */
import { bind, bindSyscall } from './bind.ts';

export const posixSpawn = bind(
  'int posix_spawn(_Out_ int *pid, const char *path, const void *actions, const void *attributes, const char **argv, const char **envp)',
);
export const fileActions = {
  init: bind('int posix_spawn_file_actions_init(void *actions)'),
  destroy: bind('int posix_spawn_file_actions_destroy(void *actions)'),
  addOpen: bind(
    'int posix_spawn_file_actions_addopen(void *actions, int fd, const char *path, int flags, unsigned int mode)',
  ),
  addDup2: bind('int posix_spawn_file_actions_adddup2(void *actions, int fd, int target)'),
  addChdir: bind('int posix_spawn_file_actions_addchdir_np(void *actions, const char *path)'),
};
export const spawnAttributes = {
  init: bind('int posix_spawnattr_init(void *attributes)'),
  destroy: bind('int posix_spawnattr_destroy(void *attributes)'),
  setFlags: bind('int posix_spawnattr_setflags(void *attributes, short flags)'),
  setSigDefault: bind('int posix_spawnattr_setsigdefault(void *attributes, const void *signals)'),
  setSigMask: bind('int posix_spawnattr_setsigmask(void *attributes, const void *signals)'),
};
export const waitpid = bind('int waitpid(int pid, _Out_ int *status, int options)');
export const prlimit = bind('int prlimit(int pid, int resource, const void *limit, void *previous)');
export const pidfdOpen = bindSyscall(434, 'int pid, unsigned int flags');
export const pidfdGetfd = bindSyscall(438, 'int pidfd, int fd, unsigned int flags');
export const prctl = bind(
  'int prctl(int option, unsigned long a, unsigned long b, unsigned long c, unsigned long d)',
);
export const schedSetscheduler = bind(
  'int sched_setscheduler(int thread, int policy, const void *parameters)',
);
