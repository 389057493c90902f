// Serves a directory over HTTP and Git's smart protocol, and starts a registry. Runs in the engine's network namespace,
// prints both addresses, and exits when its standard input closes.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, statSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';

import { startRegistry } from '@skep/oci/testing';

const root = process.argv[2] ?? '';

function serveGit(repository: string, request: IncomingMessage, response: ServerResponse): void {
  const isListing = request.method === 'GET';
  response.setHeader(
    'content-type',
    `application/x-git-upload-pack-${isListing ? 'advertisement' : 'result'}`,
  );
  response.write(isListing ? '001e# service=git-upload-pack\n0000' : '');
  const args = ['upload-pack', '--stateless-rpc', ...(isListing ? ['--advertise-refs'] : []), repository];
  const git = spawn('git', args, { stdio: ['pipe', 'pipe', 'ignore'] });
  request.pipe(git.stdin).on('error', () => response.destroy());
  git.stdout.pipe(response);
}

const server = createServer((request, response) => {
  const url = new URL(request.url ?? '/', 'http://localhost');
  const path = join(root, 'www', decodeURIComponent(url.pathname));
  const repository = /^(.*\.git)\/(?:info\/refs|git-upload-pack)$/.exec(path)?.[1];
  const location = url.searchParams.get('redirect');
  const stats = statSync(path, { throwIfNoEntry: false });
  if (repository !== undefined) {
    serveGit(repository, request, response);
  } else if (location !== null) {
    response.writeHead(302, { location }).end();
  } else if (stats?.isFile() === true) {
    response.writeHead(200, { 'last-modified': stats.mtime.toUTCString() }).end(readFileSync(path));
  } else {
    response.writeHead(404).end();
  }
});
await once(server.listen(0, '127.0.0.1'), 'listening');
const registry = await startRegistry({ directory: join(root, 'registry') });
process.stdout.write(`127.0.0.1:${(server.address() as AddressInfo).port} ${registry.domain}`);
await once(process.stdin.resume(), 'end');
server.close().closeAllConnections();
await registry.stop();
