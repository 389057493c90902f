import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server } from 'node:net';
import { text } from 'node:stream/consumers';

import { afterEach, describe, expect, test } from 'vitest';

import { createTunnelServer, dialTunnel } from './tunnel.ts';

const secret = Buffer.alloc(32, 7);
const servers: Server[] = [];

afterEach(() => {
  servers.splice(0).forEach((server) => server.close());
});

async function listen(server: Server): Promise<number> {
  servers.push(server);
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  return (server.address() as AddressInfo).port;
}

describe('the tunnel', () => {
  test('connects to the destination in the first line, and supports half-close', async () => {
    const lines: string[] = [];
    // Responds only after EOF, as `docker exec -i` does.
    const echo = createServer({ allowHalfOpen: true }, (client) => {
      void text(client).then((received) => client.end(`heard ${received}`));
    });
    const echoPort = await listen(echo);
    const port = await listen(
      createTunnelServer(secret, (line) => {
        lines.push(line);
        return connect({ port: echoPort, host: '127.0.0.1', allowHalfOpen: true });
      }),
    );
    const tunnel = await dialTunnel({ port, secret }, 'docker');
    tunnel.end('a\nb');
    expect(await text(tunnel)).toBe('heard a\nb');
    expect(lines).toEqual(['docker']);
  });

  test('rejects a client with the wrong key', async () => {
    const destinations: string[] = [];
    const port = await listen(
      createTunnelServer(secret, (line) => {
        destinations.push(line);
        return undefined;
      }),
    );
    await expect(dialTunnel({ port, secret: Buffer.alloc(32, 8) }, 'docker')).rejects.toThrow(
      'the machine is not responding',
    );
    expect(destinations).toEqual([]);
  });

  test('closes a connection that ends before its handshake', async () => {
    const port = await listen(createTunnelServer(secret, () => undefined));
    expect(await text(connect(port, '127.0.0.1').end())).toBe('');
  });

  test('reports unavailable while the guest is not listening', async () => {
    const port = await listen(createServer((client) => client.destroy()));
    await expect(dialTunnel({ port, secret }, 'off')).rejects.toMatchObject({ code: 'unavailable' });
  });
});
