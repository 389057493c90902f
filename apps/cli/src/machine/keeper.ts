import { rmSync } from 'node:fs';
import { createServer, type Server } from 'node:net';
import { join as joinPath } from 'node:path';
import type { Duplex } from 'node:stream';
import { setTimeout as delay } from 'node:timers/promises';

import { Mutex } from '@skep/io/concurrency';
import { HttpPool } from '@skep/io/http-pool';
import { spawn, type ChildProcess } from '@skep/io/process';
import { errorMessage } from '@skep/kernel';

import { qemuVersionFor } from './accelerator.ts';
import { refreshDockerContext } from './docker-context.ts';
import { dockerEndpointOf, listenForDocker } from './docker-tls.ts';
import { Forwards, freePort } from './forwards.ts';
import { join, passGate, type Destination } from './gate.ts';
import { givenFiles, readSecret } from './given.ts';
import { Monitor } from './monitor.ts';
import {
  machineFolder,
  machineSockets,
  removeStatus,
  requireRecord,
  writeStatus,
  type MachineSockets,
} from './places.ts';
import { publishedPorts, type ContainerAnswer, type ServiceAnswer } from './published-ports.ts';
import { GUEST_PORTS, machineArguments, qemuProgram } from './qemu-arguments.ts';
import type { Accelerator, MachineStatus } from './record.ts';

const RETRY_MS = 500;
/** Events report port changes immediately. The periodic resync catches missed ones. */
const LOOK_MS = 15_000;
const SETTLE_MS = 100;
const CLOCK_MS = 30_000;
const LAST_WORDS = 2000;

/**
 * Runs `swarm machine keep`, the background process that supervises a machine. It starts QEMU, relays the host's
 * sockets into the machine, and forwards published ports.
 */
export async function keepMachine(name: string, accelerator: Accelerator): Promise<void> {
  const record = requireRecord(name);
  const folder = machineFolder(name);
  const gate = await freePort();
  const ssh = await freePort();
  const ports = { gate, ssh, console: await freePort(GUEST_PORTS.console) };
  let status: MachineStatus = { phase: 'booting', keeperPid: process.pid, accelerator, ports };
  const tell = (news: Partial<MachineStatus>): void => {
    status = { ...status, ...news };
    writeStatus(name, status);
  };
  tell({});
  const secret = readSecret(name);
  const pass = (destination: Destination): Promise<Duplex> => passGate({ port: gate, secret }, destination);
  await openDockerPort(name, pass);
  const qemu = spawn(
    qemuProgram(record.architecture),
    machineArguments({
      record,
      accelerator,
      qemuVersion: qemuVersionFor(record.architecture, accelerator),
      ports,
      files: {
        kernel: joinPath(folder, 'vmlinuz'),
        initrd: joinPath(folder, 'initrd'),
        disk: joinPath(folder, 'disk.img'),
        bootLog: joinPath(folder, 'boot.log'),
        given: givenFiles(name),
      },
    }),
    { stdio: ['pipe', 'pipe', 'pipe'], windowsHide: true },
  );
  const end = endOf(qemu);
  if (qemu.pid !== undefined) {
    tell({ qemuPid: qemu.pid });
  }
  const forwards = new Forwards(record.listen, new Monitor(qemu.stdin, qemu.stdout), pass);
  const sockets = machineSockets(name);
  const servers = openSockets(sockets, pass);
  const work = new AbortController();
  const isOver = (): boolean => work.signal.aborted;
  const look = async (): Promise<void> => {
    const published = await forwards.become(await askPorts(sockets.docker));
    if (!isOver()) {
      tell({ phase: 'running', published });
    }
  };
  void (async () => {
    await untilItWorks(isOver, async () => {
      await setClock(pass);
    });
    if (!isOver()) {
      tell({ phase: 'starting' });
    }
    await untilItWorks(isOver, look);
    void keepClock(isOver, pass);
    await followPorts(sockets.docker, work.signal, look);
  })();
  // The host is shutting down, or the user is logging out.
  process.once('SIGTERM', () => {
    pass('off').then(
      (way) => way.resume().end(),
      () => qemu.kill(),
    );
  });
  const { code, words } = await end;
  work.abort();
  forwards.close();
  servers.forEach((server) => server.close());
  if (code === 0) {
    removeStatus(name);
  } else {
    writeStatus(name, { phase: 'failed', keeperPid: process.pid, error: words });
  }
  // Exit explicitly, because open client connections would keep the process alive.
  process.exit(code === 0 ? 0 : 1);
}

/** Resolves when QEMU exits, with the end of its stderr. */
function endOf(qemu: ChildProcess): Promise<{ readonly code: number; readonly words: string }> {
  return new Promise((resolve) => {
    let words = '';
    qemu.stderr?.on('data', (chunk: Buffer) => {
      words = (words + chunk.toString()).slice(-LAST_WORDS);
    });
    qemu.on('error', ({ message }) => {
      resolve({ code: 1, words: message });
    });
    qemu.on('close', (code, signal) => {
      resolve({
        code: code ?? 1,
        words: words.trim() || `QEMU exited with ${signal ?? `code ${String(code)}`}`,
      });
    });
  });
}

/** Access to the sockets is root in the machine, so only the owner can open them. */
function openSockets(
  sockets: MachineSockets,
  pass: (destination: Destination) => Promise<Duplex>,
): readonly Server[] {
  const before = process.umask(0o177);
  const servers = (['docker', 'skep'] as const).map((name) => {
    if (process.platform !== 'win32') {
      rmSync(sockets[name], { force: true });
    }
    const server = createServer({ allowHalfOpen: true }, (client) => {
      relay(client, pass(name));
    });
    server.listen(sockets[name]);
    return server;
  });
  process.umask(before);
  return servers;
}

/** On Windows, serves the Docker API over TCP as well, until this process exits. */
async function openDockerPort(
  name: string,
  pass: (destination: Destination) => Promise<Duplex>,
): Promise<void> {
  if (process.platform === 'win32') {
    await listenForDocker(name, (client) => {
      relay(client, pass('docker'));
    });
    refreshDockerContext(name, dockerEndpointOf(name));
  }
}

function relay(client: Duplex, upstream: Promise<Duplex>): void {
  client.on('error', () => undefined);
  upstream.then(
    (connection) => {
      join(client, connection);
    },
    () => client.destroy(),
  );
}

async function untilItWorks(isOver: () => boolean, attempt: () => Promise<void>): Promise<void> {
  while (!isOver()) {
    try {
      await attempt();
      return;
    } catch {
      await delay(RETRY_MS);
    }
  }
}

/** Sets the guest clock, which stops while the host sleeps. */
async function setClock(pass: (destination: Destination) => Promise<Duplex>): Promise<void> {
  const way = await pass(`clock ${Date.now()}`);
  way.resume();
  way.end();
}

async function keepClock(
  isOver: () => boolean,
  pass: (destination: Destination) => Promise<Duplex>,
): Promise<void> {
  while (!isOver()) {
    await delay(CLOCK_MS);
    await setClock(pass).catch(() => undefined);
  }
}

async function askPorts(socketPath: string): Promise<ReturnType<typeof publishedPorts>> {
  const pool = HttpPool.direct({ socketPath });
  try {
    const ask = async (path: string): Promise<unknown> => {
      const { statusCode, body } = await pool.request(`http://localhost${path}`);
      const answer = await body.json();
      // A machine outside a cluster has no services.
      return statusCode === 200 ? answer : [];
    };
    const containers = (await ask('/containers/json')) as readonly ContainerAnswer[];
    return publishedPorts((await ask('/services')) as readonly ServiceAnswer[], containers);
  } finally {
    void pool.close();
  }
}

/** Syncs the ports after each container or service event, and periodically. */
async function followPorts(
  socketPath: string,
  signal: AbortSignal,
  look: () => Promise<void>,
): Promise<void> {
  const filters = encodeURIComponent(
    JSON.stringify({
      type: ['container', 'service'],
      event: ['start', 'die', 'create', 'update', 'remove'],
    }),
  );
  let timer: NodeJS.Timeout | undefined;
  const mutex = new Mutex();
  const soon = (waitMs: number): void => {
    clearTimeout(timer);
    timer = setTimeout(() => {
      mutex.run(look).catch((error: unknown) => {
        process.stderr.write(`published ports: ${errorMessage(error)}\n`);
      });
      soon(LOOK_MS);
    }, waitMs);
  };
  while (!signal.aborted) {
    soon(SETTLE_MS);
    const pool = HttpPool.direct({ socketPath, bodyTimeout: 0, headersTimeout: 0 });
    try {
      const { body } = await pool.request(`http://localhost/events?filters=${filters}`, { signal });
      for await (const _event of body) {
        soon(SETTLE_MS);
      }
    } catch {
      // The engine is restarting, or the machine is shutting down.
    }
    await pool.destroy();
    await delay(RETRY_MS);
  }
  clearTimeout(timer);
}
