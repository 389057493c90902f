import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Duplex } from 'node:stream';
import type { Server } from 'node:tls';

import { createHalfOpenTlsServer } from '@skep/io/tls-server';

import { dockerHostOf, type DockerEndpoint } from './docker-context.ts';
import { freePort } from './port-forwarder.ts';
import { createSelfSigned } from './self-signed.ts';
import { machineDirectory, machineSockets } from './store.ts';

/*
 * The Docker endpoint for Windows. Node serves named pipes in byte mode, where the docker CLI cannot signal the end of its
 * input, so `docker exec -i` would never end. Any local user can reach a TCP port, so each side trusts exactly one certificate.
 */

const tlsDirectory = (name: string): string => join(machineDirectory(name), 'docker-tls');

/** Written last, so it also marks the keys as complete. */
const portFile = (name: string): string => join(tlsDirectory(name), 'port');

function savedPort(name: string): number | undefined {
  return existsSync(portFile(name)) ? Number(readFileSync(portFile(name), 'utf8')) : undefined;
}

export function dockerEndpointOf(name: string): DockerEndpoint {
  const port = savedPort(name);
  return port === undefined
    ? { host: dockerHostOf(machineSockets(name).docker, process.platform) }
    : { host: `tcp://127.0.0.1:${String(port)}`, certDirectory: tlsDirectory(name) };
}

/** Listens on 127.0.0.1 with mutual TLS. The keys stay the same across restarts, and so does the port while it is free. */
export async function listenForDocker(name: string, serve: (client: Duplex) => void): Promise<Server> {
  const directory = tlsDirectory(name);
  const saved = savedPort(name);
  if (saved === undefined) {
    writeKeys(directory);
  }
  const read = (file: string): Buffer => readFileSync(join(directory, file));
  const server = createHalfOpenTlsServer(
    {
      cert: read('ca.pem'),
      key: read('server-key.pem'),
      ca: read('cert.pem'),
      requestCert: true,
      rejectUnauthorized: true,
      noDelay: true,
    },
    serve,
  );
  const port = await freePort(saved);
  await once(server.listen(port, '127.0.0.1'), 'listening');
  writeFileSync(portFile(name), String(port), { mode: 0o600 });
  return server;
}

/** The file names are those that `DOCKER_CERT_PATH` requires. */
function writeKeys(directory: string): void {
  const server = createSelfSigned('serverAuth');
  const client = createSelfSigned('clientAuth');
  const files = {
    'ca.pem': server.cert,
    'server-key.pem': server.key,
    'cert.pem': client.cert,
    'key.pem': client.key,
  };
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  for (const [file, pem] of Object.entries(files)) {
    writeFileSync(join(directory, file), pem, { mode: 0o600 });
  }
}
