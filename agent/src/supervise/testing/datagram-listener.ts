import koffi from 'koffi';

import { unixAddress } from '../systemd/notify-socket.ts';

const libc = koffi.load('libc.so.6');
const socket = libc.func('int socket(int domain, int type, int protocol)');
const bind = libc.func('int bind(int fd, const void *address, unsigned int size)');
const receive = libc.func('long recv(int fd, _Out_ void *buffer, size_t length, int flags)');
const close = libc.func('int close(int fd)');

const AF_UNIX = 1;
const SOCK_DGRAM = 2;
const MSG_DONTWAIT = 0x40;

/** A Unix datagram socket that stands in for systemd's notification socket. */
export class DatagramListener {
  readonly #fd: number;

  constructor(name: string) {
    this.#fd = socket(AF_UNIX, SOCK_DGRAM, 0) as number;
    const address = unixAddress(name);
    if ((bind(this.#fd, address, address.length) as number) !== 0) {
      throw new Error(`cannot bind a socket at ${name}`);
    }
  }

  /** Returns the messages received since the previous call. */
  take(): readonly string[] {
    const messages: string[] = [];
    for (;;) {
      const buffer = Buffer.alloc(4096);
      const length = Number(receive(this.#fd, buffer, buffer.length, MSG_DONTWAIT));
      if (length < 0) {
        return messages;
      }
      messages.push(buffer.toString('utf8', 0, length));
    }
  }

  close(): void {
    close(this.#fd);
  }
}
