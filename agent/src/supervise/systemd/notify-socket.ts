import { close } from '@skep/io/libc/file';
import { sendto, socket } from '@skep/io/libc/socket';

const AF_UNIX = 1;
const SOCK_DGRAM = 2;
const SOCK_CLOEXEC = 0o2000000;
const MSG_DONTWAIT = 0x40;
const PATH_BYTES_MAX = 107;

/** Encodes a `sockaddr_un`. A name that starts with `@` is in the abstract namespace. */
export function unixAddress(name: string): Buffer {
  const path = Buffer.from(name);
  if (path.length === 0 || path.length > PATH_BYTES_MAX) {
    throw new RangeError(`a unix socket's name has 1 to ${String(PATH_BYTES_MAX)} bytes`);
  }
  const isAbstract = name.startsWith('@');
  // A path is NUL-terminated. An abstract name starts with NUL and has no terminator.
  const address = Buffer.alloc(2 + path.length + (isAbstract ? 0 : 1));
  address.writeUInt16LE(AF_UNIX, 0);
  path.copy(address, 2);
  if (isAbstract) {
    address[2] = 0;
  }
  return address;
}

/** Sends a datagram to a Unix socket, which Node.js does not support. Returns false on failure. */
export function sendDatagram(name: string, text: string): boolean {
  const fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (fd < 0) {
    return false;
  }
  try {
    const address = unixAddress(name);
    const bytes = Buffer.from(text);
    const sent = sendto(fd, bytes, bytes.length, MSG_DONTWAIT, address, address.length);
    return sent === bytes.length;
  } finally {
    close(fd);
  }
}
