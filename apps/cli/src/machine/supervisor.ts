import { rmSync } from 'node:fs';
import { createServer, type Server } from 'node:net';
import { join as joinPath } from 'node:path';
import type { Duplex } from 'node:stream';
import { setTimeout as delay } from 'node:timers/promises';

import { Mutex } from '@skep/io/concurrency';
import { HttpPool } from '@skep/io/http-pool';
import { spawn, waitForExit, type ChildProcess } from '@skep/io/process';
import { errorMessage } from '@skep/kernel';

import { qemuVersionFor } from './accelerator.ts';
import { refreshDockerContext } from './docker-context.ts';
import { dockerEndpointOf, listenForDocker } from './docker-tls.ts';
import { guestConfigFiles, readSecret } from './guest-config.ts';
import { Monitor } from './monitor.ts';
import { PortForwarder, freePort } from './port-forwarder.ts';
import {
  publishedPorts,
  type EngineContainer,
  type EngineService,
  type IngressProxy,
} from './published-ports.ts';
import { GUEST_PORTS, machineArguments, qemuProgram } from './qemu-arguments.ts';
import type { Accelerator, MachineStatus } from './record.ts';
import {
  machineDirectory,
  machineSockets,
  removeStatus,
  requireRecord,
  writeStatus,
  type MachineSockets,
} from './store.ts';
import { dialTunnel, splice, type Dial } from './tunnel.ts';

const RETRY_MS = 500;
/** Events report port changes immediately. The periodic resync catches missed ones. */
const RESYNC_MS = 15_000;
const DEBOUNCE_MS = 100;
const CLOCK_SYNC_MS = 30_000;
const STDERR_CHARS_MAX = 2000;

/**
 * Runs `swarm machine keep`, the background process that supervises a machine. It starts QEMU, relays the host's
 * sockets into the machine, and forwards published ports.
 */
export async function superviseMachine(name: string, accelerator: Accelerator): Promise<void> {
  const record = requireRecord(name);
  const directory = machineDirectory(name);
  const gate = await freePort();
  const ssh = await freePort();
  const ports = { gate, ssh, console: await freePort(GUEST_PORTS.console) };
  let status: MachineStatus = { phase: 'booting', keeperPid: process.pid, accelerator, ports };
  const updateStatus = (patch: Partial<MachineStatus>): void => {
    status = { ...status, ...patch };
    writeStatus(name, status);
  };
  updateStatus({});
  const secret = readSecret(name);
  const dial: Dial = (destination) => dialTunnel({ port: gate, secret }, destination);
  await openDockerPort(name, dial);
  const qemu = spawn(
    qemuProgram(record.architecture),
    machineArguments({
      record,
      accelerator,
      qemuVersion: qemuVersionFor(record.architecture, accelerator),
      ports,
      files: {
        kernel: joinPath(directory, 'vmlinuz'),
        initrd: joinPath(directory, 'initrd'),
        disk: joinPath(directory, 'disk.img'),
        bootLog: joinPath(directory, 'boot.log'),
        config: guestConfigFiles(name),
      },
    }),
    { stdio: ['pipe', 'pipe', 'pipe'], windowsHide: true },
  );
  const exited = waitForQemu(qemu);
  if (qemu.pid !== undefined) {
    updateStatus({ qemuPid: qemu.pid });
  }
  const forwards = new PortForwarder(record.listen, new Monitor(qemu.stdin, qemu.stdout), dial);
  const sockets = machineSockets(name);
  const servers = openSockets(sockets, dial);
  const controller = new AbortController();
  const isStopped = (): boolean => controller.signal.aborted;
  const syncPorts = async (): Promise<void> => {
    const published = await forwards.reconcile(await fetchPublishedPorts(sockets));
    if (!isStopped()) {
      updateStatus({ phase: 'running', published });
    }
  };
  void (async () => {
    await retryUntilSuccess(isStopped, async () => {
      await setClock(dial);
    });
    if (!isStopped()) {
      updateStatus({ phase: 'starting' });
    }
    await retryUntilSuccess(isStopped, syncPorts);
    void syncClockPeriodically(isStopped, dial);
    await watchPorts(sockets.docker, controller.signal, syncPorts);
  })();
  // The host is shutting down, or the user is logging out.
  process.once('SIGTERM', () => {
    dial('off').then(
      (tunnel) => tunnel.resume().end(),
      () => qemu.kill(),
    );
  });
  const { code, stderr } = await exited;
  controller.abort();
  forwards.close();
  servers.forEach((server) => server.close());
  if (code === 0) {
    removeStatus(name);
  } else {
    writeStatus(name, { phase: 'failed', keeperPid: process.pid, error: stderr });
  }
  // Exit explicitly, because open client connections would keep the process alive.
  process.exit(code === 0 ? 0 : 1);
}

/** Resolves when QEMU exits, with the end of its stderr. */
async function waitForQemu(qemu: ChildProcess): Promise<{ readonly code: number; readonly stderr: string }> {
  const { exitCode, stderr } = await waitForExit(qemu).catch((error: unknown) => ({
    exitCode: 1,
    stderr: errorMessage(error),
  }));
  const status = `QEMU exited with ${qemu.signalCode ?? `code ${String(exitCode)}`}`;
  return { code: exitCode ?? 1, stderr: stderr.slice(-STDERR_CHARS_MAX).trim() || status };
}

/** Access to the sockets is root in the machine, so only the owner can open them. */
function openSockets(sockets: MachineSockets, dial: Dial): readonly Server[] {
  const previousUmask = process.umask(0o177);
  const servers = (['docker', 'skep'] as const).map((name) => {
    if (process.platform !== 'win32') {
      rmSync(sockets[name], { force: true });
    }
    const server = createServer({ allowHalfOpen: true }, (client) => {
      relay(client, dial(name));
    });
    server.listen(sockets[name]);
    return server;
  });
  process.umask(previousUmask);
  return servers;
}

/** On Windows, serves the Docker API over TCP as well, until this process exits. */
async function openDockerPort(name: string, dial: Dial): Promise<void> {
  if (process.platform === 'win32') {
    await listenForDocker(name, (client) => {
      relay(client, dial('docker'));
    });
    refreshDockerContext(name, dockerEndpointOf(name));
  }
}

function relay(client: Duplex, upstream: Promise<Duplex>): void {
  client.on('error', () => undefined);
  upstream.then(
    (connection) => {
      splice(client, connection);
    },
    () => client.destroy(),
  );
}

async function retryUntilSuccess(isStopped: () => boolean, attempt: () => Promise<void>): Promise<void> {
  while (!isStopped()) {
    try {
      await attempt();
      return;
    } catch {
      await delay(RETRY_MS);
    }
  }
}

/** Sets the guest clock, which stops while the host sleeps. */
async function setClock(dial: Dial): Promise<void> {
  const tunnel = await dial(`clock ${Date.now()}`);
  tunnel.resume();
  tunnel.end();
}

async function syncClockPeriodically(isStopped: () => boolean, dial: Dial): Promise<void> {
  while (!isStopped()) {
    await delay(CLOCK_SYNC_MS);
    await setClock(dial).catch(() => undefined);
  }
}

/** Returns undefined for an error response. A machine outside a cluster has no services and no proxy. */
async function getJson(socketPath: string, path: string): Promise<unknown> {
  const pool = HttpPool.direct({ socketPath });
  try {
    const { statusCode, body } = await pool.request(`http://localhost${path}`);
    const result = await body.json();
    return statusCode === 200 ? result : undefined;
  } finally {
    void pool.close();
  }
}

async function fetchPublishedPorts({
  docker,
  skep,
}: MachineSockets): Promise<ReturnType<typeof publishedPorts>> {
  const containers = ((await getJson(docker, '/containers/json')) ?? []) as readonly EngineContainer[];
  const services = ((await getJson(docker, '/services')) ?? []) as readonly EngineService[];
  return publishedPorts(
    services,
    containers,
    (await getJson(skep, '/api/v1/proxy')) as IngressProxy | undefined,
  );
}

/** Syncs the ports after each container or service event, and periodically. */
async function watchPorts(
  socketPath: string,
  signal: AbortSignal,
  syncPorts: () => Promise<void>,
): Promise<void> {
  const filters = encodeURIComponent(
    JSON.stringify({
      type: ['container', 'service'],
      event: ['start', 'die', 'create', 'update', 'remove'],
    }),
  );
  let timer: NodeJS.Timeout | undefined;
  const mutex = new Mutex();
  const scheduleSync = (waitMs: number): void => {
    clearTimeout(timer);
    timer = setTimeout(() => {
      mutex.run(syncPorts).catch((error: unknown) => {
        process.stderr.write(`published ports: ${errorMessage(error)}\n`);
      });
      scheduleSync(RESYNC_MS);
    }, waitMs);
  };
  while (!signal.aborted) {
    scheduleSync(DEBOUNCE_MS);
    const pool = HttpPool.direct({ socketPath, bodyTimeout: 0, headersTimeout: 0 });
    try {
      const { body } = await pool.request(`http://localhost/events?filters=${filters}`, { signal });
      for await (const _event of body) {
        scheduleSync(DEBOUNCE_MS);
      }
    } catch {
      // The engine is restarting, or the machine is shutting down.
    }
    await pool.destroy();
    await delay(RETRY_MS);
  }
  clearTimeout(timer);
}
