import { createServer, type ListenOptions, type Server } from 'node:net';

const FIRST_PORT = 20_000;
/** The default start of net.ipv4.ip_local_port_range. */
const FIRST_EPHEMERAL_PORT = 32_768;

/**
 * Returns a loopback port that stays free while this process lives, so a test can stop a server and start it again.
 * The port is below the ephemeral range, so the kernel gives it to no other socket. An abstract Unix socket, which ends
 * with the process, marks it as taken for tests that run in parallel.
 */
export async function reservePort(): Promise<number> {
  for (let port = FIRST_PORT; port < FIRST_EPHEMERAL_PORT; port += 1) {
    const marker = await tryListen({ path: `\0skep-test-port-${String(port)}` });
    const probe = marker === undefined ? undefined : await tryListen({ host: '127.0.0.1', port });
    marker?.unref();
    if (probe !== undefined) {
      await new Promise((resolve) => probe.close(resolve));
      return port;
    }
  }
  throw new Error(`all ports from ${String(FIRST_PORT)} to ${String(FIRST_EPHEMERAL_PORT - 1)} are in use`);
}

function tryListen(options: ListenOptions): Promise<Server | undefined> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => {
      resolve(undefined);
    });
    server.listen(options, () => {
      resolve(server);
    });
  });
}
