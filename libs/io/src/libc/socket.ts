/** Sockets of the kinds that Node lacks, and eBPF. */
import { bind as bindFunction } from './bind.ts';

export const socket = bindFunction('int socket(int domain, int type, int protocol)');
export const bind = bindFunction('int bind(int fd, const void *address, unsigned int length)');
export const listen = bindFunction('int listen(int fd, int backlog)');
export const connect = bindFunction('int connect(int fd, const void *address, unsigned int length)');
export const getsockname = bindFunction('int getsockname(int fd, void *address, void *length)');
export const getsockopt = bindFunction(
  'int getsockopt(int fd, int level, int name, void *value, void *length)',
);
export const setsockopt = bindFunction(
  'int setsockopt(int fd, int level, int name, const void *value, unsigned int length)',
);
export const send = bindFunction('long send(int fd, const void *buffer, size_t length, int flags)');
export const sendto = bindFunction(
  'long sendto(int fd, const void *buffer, size_t length, int flags, const void *address, unsigned int size)',
);
export const recv = bindFunction('long recv(int fd, void *buffer, size_t length, int flags)');
/** ioctl(2) with a `struct ifreq`; see netdevice(7). */
export const ioctl = bindFunction('int ioctl(int fd, unsigned long request, void *argument)');

export const SYS_BPF = process.arch === 'arm64' ? 280 : 321;
/** bpf(2). The first argument is {@link SYS_BPF}. */
export const bpfSyscall = bindFunction(
  'long syscall(long number, int command, void *request, unsigned int length)',
);
