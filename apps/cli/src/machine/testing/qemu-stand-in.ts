import { once } from 'node:events';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { createServer, type ServerResponse } from 'node:http';
import { connect } from 'node:net';
import { createInterface } from 'node:readline';

import { createTunnelServer } from '../tunnel.ts';

/**
 * Fake QEMU and guest. It accepts QEMU's arguments, speaks QMP on stdin and stdout, and serves a small engine with one
 * published port and a proxy through the tunnel.
 */

const argv = process.argv.slice(2);
const line = argv.join(' ');

if (argv.includes('-S')) {
  // The accelerator probe: only software emulation works.
  process.exit(line.includes('-accel tcg') ? 0 : 1);
}

const capture = (pattern: RegExp): string => pattern.exec(line)?.[1] ?? '';
const published = {
  Protocol: 'tcp',
  PublishedPort: Number(process.env['STAND_IN_PORT']),
  PublishMode: 'ingress',
};
const RESPONSES: Readonly<Record<string, unknown>> = {
  '/containers/json': [],
  '/services': [{ Endpoint: { Ports: [published] } }],
  '/api/v1/proxy': { settings: { httpPort: 18081, httpsPort: 18443 }, nodes: [{ state: 'running' }] },
  '/local/v1/init': { nodeId: 'n1' },
  '/api/v1/bootstrap/setup-token': { token: 'once', url: 'https://n1/setup#token=once', expiresAtMs: 0 },
};

const engine = createServer(({ url = '' }, response: ServerResponse) => {
  const body = RESPONSES[url];
  if (url.startsWith('/events')) {
    response.writeHead(200).flushHeaders();
    return;
  }
  response.writeHead(body === undefined ? 404 : 200, { 'content-type': 'application/json' });
  response.end(JSON.stringify(body ?? { message: `no ${url}` }));
}).listen(0, '127.0.0.1');

const gatePort = Number(capture(/127\.0\.0\.1:(\d+)-[\d.]+:7377/));

// If this file exists, another program takes the port first, once.
const conflictFile = process.env['STAND_IN_CONFLICT'] ?? '';
if (existsSync(conflictFile)) {
  rmSync(conflictFile);
  await once(createServer().listen(gatePort, '127.0.0.1'), 'listening');
}

const gate = createTunnelServer(
  readFileSync(capture(/name=opt\/skep\/secret,file=(\S+)/)),
  (destination, client) => {
    if (destination === 'off') {
      process.exit(0);
    }
    if (destination === 'docker' || destination === 'skep') {
      const address = engine.address();
      const port = typeof address === 'object' && address !== null ? address.port : 0;
      return connect({ host: '127.0.0.1', port, allowHalfOpen: true });
    }
    client.end();
    return undefined;
  },
);
gate.listen(gatePort, '127.0.0.1').on('error', () => {
  process.stderr.write(`Could not set up host forwarding rule 'tcp:127.0.0.1:${String(gatePort)}-:7377'\n`);
  process.exit(1);
});

process.stdout.write('{"QMP": {}}\n');
createInterface({ input: process.stdin }).on('line', (command) => {
  const { id } = JSON.parse(command) as { id: number };
  process.stdout.write(`${JSON.stringify({ return: '', id })}\n`);
});
