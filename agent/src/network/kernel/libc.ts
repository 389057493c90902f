import { constants } from 'node:os';

import { ERRNO, callInBackground, errnoName, lastErrno } from '@skep/io/libc/errno';
import { close, fcntl } from '@skep/io/libc/file';
import { mount, setns, umount2, unshare } from '@skep/io/libc/mount';
import { bind, ioctl, listen, recv, send, setsockopt, socket } from '@skep/io/libc/socket';
import { SwarmError, type IpAddress } from '@skep/kernel';

/** Linux ABI constants that are equal on all supported architectures. */
const AF_INET = 2;
const AF_INET6 = 10;
const IPPROTO_IPV6 = 41;
const IPV6_V6ONLY = 26;
const AF_NETLINK = 16;
const AF_PACKET = 17;
const NETLINK_ROUTE = 0;
const NETLINK_SOCK_DIAG = 4;
const NETLINK_NETFILTER = 12;
const SOCK_RAW_CLOEXEC = 0x80003;
const F_SETFL = 4;
const F_SETOWN = 8;
const F_SETSIG = 10;
const O_ASYNC = 0x2000;
const MSG_DONTWAIT = 0x40;
const SOCK_NONBLOCK_CLOEXEC = 0x80800;
const SOCKET_TYPE = { tcp: 1, udp: 2, sctp: 1 } as const;
const IP_PROTOCOL = { tcp: 6, udp: 17, sctp: 132 } as const;
const SOL_SOCKET = 1;
const SOL_NETLINK = 270;
const NETLINK_CAP_ACK = 10;
const NETLINK_EXT_ACK = 11;
const SO_REUSEADDR = 2;
const SO_RCVBUFFORCE = 33;
/** Receive buffer limit. Only queued messages use memory. */
const RECEIVE_BUFFER_BYTES = 8 * 1024 * 1024;
const SIOCSIFFLAGS = 0x8914;
const SIOCGIFMTU = 0x8921;
const SIOCGIFINDEX = 0x8933;
const IFF_UP = 1;
const IFF_RUNNING = 0x40;

/** Throws if a system call failed, with the number in `details.errno`. */
function check(name: string, result: number): number {
  if (result < 0) {
    const errno = lastErrno();
    const code = errnoName(errno);
    throw new SwarmError('internal', `${name} failed with ${code}`, { details: { errno, code } });
  }
  return result;
}

/** Moves the calling thread into a new network namespace (CLONE_NEWNET). */
export function unshareNetwork(): void {
  check('unshare', unshare(0x40000000));
}

/** Moves the calling thread into the network namespace open as `fd`. */
export function joinNetwork(fd: number): void {
  check('setns', setns(fd, 0x40000000));
}

export function bindMount(source: string, target: string): void {
  check('mount', mount(source, target, 'none', 4096, null));
}

/** Unmounts lazily (MNT_DETACH). */
export function detachMount(target: string): void {
  check('umount2', umount2(target, 2));
}

export function closeFd(fd: number): void {
  check('close', close(fd));
}

/** Brings a device of the calling thread's namespace up. */
export function bringUp(device: string): void {
  const fd = check('socket', socket(AF_INET, SOCKET_TYPE.udp | SOCK_NONBLOCK_CLOEXEC, 0));
  try {
    const request = Buffer.alloc(40);
    request.write(device.slice(0, 15), 'latin1');
    request.writeInt16LE(IFF_UP | IFF_RUNNING, 16);
    check('ioctl', ioctl(fd, SIOCSIFFLAGS, request));
  } finally {
    closeFd(fd);
  }
}

/** Returns the index of a device in the calling thread's namespace, or undefined if it does not exist. */
export function deviceIndexOf(device: string): number | undefined {
  const fd = check('socket', socket(AF_INET, SOCKET_TYPE.udp | SOCK_NONBLOCK_CLOEXEC, 0));
  try {
    const request = Buffer.alloc(40);
    request.write(device.slice(0, 15), 'latin1');
    return ioctl(fd, SIOCGIFINDEX, request) < 0 ? undefined : request.readInt32LE(16);
  } finally {
    closeFd(fd);
  }
}

/** Opens an rtnetlink socket in the calling thread's namespace. */
export function openRouteSocket(): number {
  return check('socket', socket(AF_NETLINK, SOCK_RAW_CLOEXEC, NETLINK_ROUTE));
}

/** Opens a sock_diag socket in the calling thread's namespace. */
export function openDiagSocket(): number {
  return check('socket', socket(AF_NETLINK, SOCK_RAW_CLOEXEC, NETLINK_SOCK_DIAG));
}

/** Makes the errors of a netlink socket carry the kernel's explanation instead of a copy of the request. */
export function requestErrorMessages(fd: number): void {
  const on = Buffer.from(Int32Array.of(1).buffer);
  [NETLINK_CAP_ACK, NETLINK_EXT_ACK].forEach((option) => setsockopt(fd, SOL_NETLINK, option, on, on.length));
}

/** Opens an unconnected TCP socket in the calling thread's namespace. */
export function openTcpSocket(isIpv6: boolean): number {
  return check('socket', socket(isIpv6 ? AF_INET6 : AF_INET, SOCKET_TYPE.tcp | SOCK_NONBLOCK_CLOEXEC, 0));
}

/** Opens a netfilter netlink socket in the calling thread's namespace. */
export function openFilterSocket(): number {
  return check('socket', socket(AF_NETLINK, SOCK_RAW_CLOEXEC, NETLINK_NETFILTER));
}

/**
 * Opens a netlink socket for notifications in the calling thread's namespace. Bit n - 1 of `groups` selects multicast
 * group n.
 */
export function openMonitorSocket(family: 'routes' | 'filters', groups: number): number {
  const protocol = family === 'routes' ? NETLINK_ROUTE : NETLINK_NETFILTER;
  const name = Buffer.alloc(12);
  name.writeUInt16LE(AF_NETLINK, 0);
  name.writeUInt32LE(groups, 8);
  return openReceiver(AF_NETLINK, protocol, name);
}

/** Turns on or off the SIGURG that this process gets when a socket receives data. Unlike SIGIO, it is ignored by default. */
export function signalOnData(fd: number, isOn: boolean): void {
  if (isOn) {
    check('fcntl', fcntl(fd, F_SETOWN, process.pid));
    check('fcntl', fcntl(fd, F_SETSIG, constants.signals.SIGURG));
  }
  check('fcntl', fcntl(fd, F_SETFL, isOn ? O_ASYNC : 0));
}

/** Opens a packet socket for one EtherType on one device. */
export function openPacketSocket(deviceIndex: number, etherType: number): number {
  // struct sockaddr_ll
  const name = Buffer.alloc(20);
  name.writeUInt16LE(AF_PACKET, 0);
  name.writeUInt16BE(etherType, 2);
  name.writeInt32LE(deviceIndex, 4);
  // Protocol 0 receives nothing until the socket is bound.
  return openReceiver(AF_PACKET, 0, name);
}

/** Opens a raw socket with a large receive buffer, and binds it to `name`. */
function openReceiver(domain: number, protocol: number, name: Buffer): number {
  const fd = check('socket', socket(domain, SOCK_RAW_CLOEXEC, protocol));
  try {
    const size = Buffer.alloc(4);
    size.writeInt32LE(RECEIVE_BUFFER_BYTES);
    check('setsockopt', setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, size, 4));
    check('bind', bind(fd, name, name.length));
    return fd;
  } catch (error) {
    closeFd(fd);
    throw error;
  }
}

/** MTU of a device in the namespace of the socket `fd`. */
export function deviceMtuOf(fd: number, device: string): number {
  const request = Buffer.alloc(40);
  request.write(device.slice(0, 15), 'latin1');
  check('ioctl', ioctl(fd, SIOCGIFMTU, request));
  return request.readInt32LE(16);
}

/** Sends without blocking, and drops the message if the kernel rejects it. */
export function sendNow(fd: number, message: Buffer): void {
  send(fd, message, message.length, MSG_DONTWAIT);
}

/** Sends a message from a worker thread, so that the kernel's processing does not block the event loop. */
export async function sendBlocking(fd: number, message: Buffer): Promise<void> {
  const { result, errno } = await callInBackground(send, fd, message, message.length, 0);
  if (result !== message.length) {
    throw new SwarmError('unavailable', `failed to send a netlink request (${errnoName(errno)})`);
  }
}

/** Receives without blocking. Returns 0 if nothing is queued. */
export function receiveNow(fd: number, buffer: Buffer): number {
  return Math.max(0, recv(fd, buffer, buffer.length, MSG_DONTWAIT));
}

/** Like {@link receiveNow}, but returns `lost` after a buffer overflow. */
export function receiveNotification(fd: number, buffer: Buffer): number | 'lost' {
  const length = recv(fd, buffer, buffer.length, MSG_DONTWAIT);
  return length < 0 && lastErrno() === ERRNO.ENOBUFS ? 'lost' : Math.max(0, length);
}

export interface SocketRequest {
  readonly protocol: 'tcp' | 'udp' | 'sctp';
  readonly address: IpAddress;
  readonly port: number;
  /** `hold` only binds. `hold-shared` binds despite connections in TIME_WAIT. `serve` listens. */
  readonly mode: 'hold' | 'hold-shared' | 'serve';
}

/** Opens a bound, non-blocking, close-on-exec socket in the calling thread's namespace and returns its descriptor. */
export function openSocket(request: SocketRequest): number {
  const { protocol, address } = request;
  const family = address.family === 4 ? AF_INET : AF_INET6;
  const fd = check(
    'socket',
    socket(family, SOCKET_TYPE[protocol] | SOCK_NONBLOCK_CLOEXEC, IP_PROTOCOL[protocol]),
  );
  try {
    const on = Buffer.alloc(4);
    on.writeInt32LE(1);
    if (request.mode !== 'hold') {
      check('setsockopt', setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, on, 4));
    }
    if (address.family === 6) {
      check('setsockopt', setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, on, 4));
    }
    const name = socketName(address, request.port);
    check('bind', bind(fd, name, name.length));
    if (request.mode === 'hold-shared') {
      // Otherwise another process with SO_REUSEADDR could listen on the port.
      check('setsockopt', setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, Buffer.alloc(4), 4));
    }
    if (request.mode === 'serve' && protocol === 'tcp') {
      check('listen', listen(fd, 128));
    }
    return fd;
  } catch (error) {
    closeFd(fd);
    throw error;
  }
}

/** struct sockaddr_in or sockaddr_in6. */
function socketName({ family, value }: IpAddress, port: number): Buffer {
  const name = Buffer.alloc(family === 4 ? 16 : 28);
  name.writeUInt16LE(family === 4 ? AF_INET : AF_INET6, 0);
  name.writeUInt16BE(port, 2);
  if (family === 4) {
    name.writeUInt32BE(Number(value), 4);
  } else {
    name.write(value.toString(16).padStart(32, '0'), 8, 'hex');
  }
  return name;
}
