import { chmodSync, chownSync, rmSync } from 'node:fs';
import { createServer, type Server, type Socket } from 'node:net';
import { join } from 'node:path';

import type { Logger } from 'pino';

import { Listeners, errorMessage, type Timers } from '@skep/kernel';
import type { ProxyReport, WireRoutes } from '@skep/wire';

import type { ServiceUser } from '../process/service-user.ts';
import type { RuntimeApi } from './haproxy/runtime-api.ts';
import { TRIAL_STATS_COMMAND, TrialSampler } from './haproxy/trial-sampler.ts';
import type { BackendSlots } from './plan/backend-slots.ts';
import { WAKE_SOCKET } from './plan/middleware-script.ts';

const SAMPLE_INTERVAL_MS = 2000;
const READ_TIMEOUT_MS = 1000;

interface Ports {
  readonly runDir: string;
  readonly api: Pick<RuntimeApi, 'send'>;
  readonly user: () => ServiceUser;
  /** Returns the backends of the running worker, or undefined during a change. */
  readonly slots: () => BackendSlots | undefined;
  readonly timers: Timers;
  readonly log: Logger;
}

/** Produces what cannot wait for a usage report: held requests, and the traffic of revisions on trial. */
export class ProxyReports {
  readonly listeners = new Listeners<ProxyReport>();
  readonly #ports: Ports;
  readonly #sampler = new TrialSampler();
  #owners: readonly WireRoutes[] = [];
  #server: Server | undefined;
  #cancelSample: (() => void) | undefined;

  constructor(ports: Ports) {
    this.#ports = ports;
  }

  /** Runs only what these routes need. The proxy's directory must exist, unless there are none. */
  follow(owners: readonly WireRoutes[]): void {
    this.#owners = owners;
    if (owners.some(({ holdTimeoutMs }) => holdTimeoutMs !== undefined)) {
      this.#server ??= this.#listen();
    } else {
      this.#server?.close();
      this.#server = undefined;
    }
    if (owners.some(({ trial }) => trial?.specVersion !== undefined)) {
      this.#cancelSample ??= this.#scheduleSample(0);
    } else {
      this.#cancelSample?.();
      this.#cancelSample = undefined;
    }
  }

  #listen(): Server {
    const { runDir, user, log } = this.#ports;
    const path = join(runDir, WAKE_SOCKET);
    rmSync(path, { force: true });
    // Node binds a Unix socket synchronously.
    const server = createServer((socket) => this.#read(socket))
      .on('error', (error) => log.error({ err: errorMessage(error) }, 'failed to listen for held requests'))
      .listen(path);
    chownSync(path, 0, user().gid);
    chmodSync(path, 0o660);
    return server;
  }

  #read(socket: Socket): void {
    socket.on('error', () => undefined).setTimeout(READ_TIMEOUT_MS, () => socket.destroy());
    socket.once('data', (data: Buffer) => {
      socket.destroy();
      const serviceId = data.toString().trim();
      if (this.#owners.some(({ id, holdTimeoutMs }) => id === serviceId && holdTimeoutMs !== undefined)) {
        this.listeners.emit({ t: 'wake', serviceId });
      }
    });
  }

  #scheduleSample(delayMs: number): () => void {
    return this.#ports.timers.after(delayMs, () => {
      this.#cancelSample = this.#scheduleSample(SAMPLE_INTERVAL_MS);
      void this.#sample();
    });
  }

  async #sample(): Promise<void> {
    const slots = this.#ports.slots();
    const text = slots && (await this.#ports.api.send(TRIAL_STATS_COMMAND).catch(() => undefined));
    // A reload in between renumbers the backends.
    if (slots === undefined || text === undefined || this.#ports.slots()?.capacity !== slots.capacity) {
      return;
    }
    const services = this.#sampler
      .sample(text, this.#owners, slots.byRoute)
      .filter(({ live, trial }) => live.requests + live.responses + trial.requests + trial.responses > 0);
    if (services.length > 0) {
      this.listeners.emit({ t: 'trials', services });
    }
  }
}
