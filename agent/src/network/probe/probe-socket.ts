import {
  closeFd,
  deviceIndexOf,
  deviceMtuOf,
  openPacketSocket,
  receiveNow,
  sendNow,
} from '../kernel/libc.ts';
import { PROBE_ETHER_TYPE, decodeProbe, type Probe } from './probe-frame.ts';

/** Bounds the work of a tick if something floods the device. */
const RECEIVE_MAX = 2_000;

/** Sends and receives probes on a VXLAN device. */
export interface ProbeLink {
  /** Attaches to the device, also after it was recreated. Returns its MTU, or undefined if it does not exist. */
  attach(device: string): number | undefined;
  /** A frame that the kernel rejects counts as lost. */
  send(frame: Buffer): void;
  /** Returns the probes that arrived since the last call. */
  receive(): Probe[];
  close(): void;
}

/** A packet socket. Node cannot poll this kind of socket, so the kernel queues the probes until the next tick. */
export class ProbeSocket implements ProbeLink {
  readonly #buffer = Buffer.alloc(64);
  #open: { readonly fd: number; readonly index: number } | undefined;

  attach(device: string): number | undefined {
    const index = deviceIndexOf(device);
    if (index !== this.#open?.index) {
      this.close();
      this.#open = index === undefined ? undefined : { fd: openPacketSocket(index, PROBE_ETHER_TYPE), index };
    }
    return this.#open && deviceMtuOf(this.#open.fd, device);
  }

  send(frame: Buffer): void {
    if (this.#open !== undefined) {
      sendNow(this.#open.fd, frame);
    }
  }

  receive(): Probe[] {
    const probes: Probe[] = [];
    for (let count = 0; this.#open !== undefined && count < RECEIVE_MAX; count += 1) {
      const length = receiveNow(this.#open.fd, this.#buffer);
      if (length === 0) {
        break;
      }
      const probe = decodeProbe(this.#buffer.subarray(0, length));
      if (probe !== undefined) {
        probes.push(probe);
      }
    }
    return probes;
  }

  close(): void {
    if (this.#open !== undefined) {
      closeFd(this.#open.fd);
      this.#open = undefined;
    }
  }
}
