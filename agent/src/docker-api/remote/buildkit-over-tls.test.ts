import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { request } from 'node:https';
import type { AddressInfo } from 'node:net';
import type { Duplex } from 'node:stream';

import { createHalfOpenTlsServer } from '@skep/io/tls-server';
import { expect, onTestFinished, test } from 'vitest';

import { DockerApiServer } from '../server.ts';
import { Harness } from '../testing/harness.ts';

const SELF_SIGNED =
  'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout - -subj /CN=test -addext subjectAltName=IP:127.0.0.1';
const SETTINGS_FRAME = 4;

test('an upgrade to HTTP/2 over TLS does not crash the process', async () => {
  const pem = execFileSync('openssl', SELF_SIGNED.split(' '), { stdio: 'pipe' });
  const harness = await Harness.start();
  const api = new DockerApiServer(harness.context);
  const server = createHalfOpenTlsServer({ key: pem, cert: pem }, (socket) => {
    api.serveRemote(socket, (context, routesOf) => routesOf(context));
  });
  onTestFinished(async () => {
    server.close();
    await Promise.all([api.close(), harness.stop()]);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const headers = { connection: 'Upgrade', upgrade: 'h2c' };
  const sent = request({ host: '127.0.0.1', port, ca: pem, method: 'POST', path: '/grpc', headers }).end();
  const [, socket, head] = (await once(sent, 'upgrade')) as [unknown, Duplex, Buffer];
  const [frame] = head.length > 0 ? [head] : ((await once(socket, 'data')) as [Buffer]);
  socket.destroy();
  expect(frame[3]).toBe(SETTINGS_FRAME);
});
