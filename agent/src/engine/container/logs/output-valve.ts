import type { AttachedStreams } from '../../api/container-api.ts';
import { openAttachSocket } from '../../runtime/attach-socket.ts';

/**
 * Applies backpressure to a container's output. It attaches to conmon and does not read, so conmon blocks and the
 * container's pipe fills up. If swarmd exits, the kernel closes the socket and the container continues.
 */
export class OutputValve {
  readonly #bundle: string;
  readonly #closesStdin: boolean;
  #streams: AttachedStreams | undefined;
  #isBlocking = false;

  /** @param closesStdin conmon closes the container's input when a client detaches. */
  constructor(bundle: string, closesStdin: boolean) {
    this.#bundle = bundle;
    this.#closesStdin = closesStdin;
  }

  get isBlocking(): boolean {
    return this.#isBlocking;
  }

  block(): void {
    // With `tty`, both streams arrive on `stdout`.
    this.#streams ??= openAttachSocket(this.#bundle, { stdin: false, stdout: true, stderr: true, tty: true });
    this.#streams.stdout.pause();
    this.#isBlocking = true;
  }

  release(): void {
    this.#isBlocking = false;
    if (this.#closesStdin) {
      this.#streams?.stdout.resume();
    } else {
      this.close();
    }
  }

  close(): void {
    this.#isBlocking = false;
    this.#streams?.detach();
    this.#streams = undefined;
  }
}
