import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';

import { onTestFinished, vi } from 'vitest';

import { API_PREFIX, PROJECT_HEADER } from '@skep/contract';
import { ERROR_MAPPINGS, SwarmError } from '@skep/kernel';

import { runCommandLine } from '../command-line.ts';

type Handler = (body: unknown) => object;

/** Responses by `METHOD /path`, without the prefix of the REST API. A function can return a SwarmError. */
export type Routes = Record<string, object | Handler>;

export interface FakeManager {
  readonly host: string;
  /** Every request that is not a GET: `METHOD /path?query body`. */
  readonly writes: string[];
  /** The project that the latest request to each `METHOD /path` selected. */
  readonly projects: Record<string, unknown>;
  readonly swarm: (line: string) => Promise<{ exitCode: number; stdout: string; stderr: string }>;
}

/** Serves `routes` on the API socket and the Docker socket of a host, until the test ends. Other paths are not found. */
export async function fakeManager(routes: Routes): Promise<FakeManager> {
  const directory = mkdtempSync(join(tmpdir(), 'skep-cli-'));
  const writes: string[] = [];
  const projects: Record<string, unknown> = {};
  const serve = async (request: IncomingMessage, response: ServerResponse, prefix: string): Promise<void> => {
    const line = `${request.method ?? ''} ${prefix}${(request.url ?? '').replace(API_PREFIX, '')}`;
    projects[line.split('?')[0] ?? ''] = request.headers[PROJECT_HEADER];
    const body = await text(request);
    if (request.method !== 'GET') {
      writes.push(`${line} ${body}`.trim());
    }
    const route = routes[line.split('?')[0] ?? ''] ?? new SwarmError('not_found', 'no such route');
    const result: unknown =
      typeof route === 'function' ? (route as Handler)(body === '' ? undefined : JSON.parse(body)) : route;
    if (result instanceof SwarmError) {
      const status = ERROR_MAPPINGS[result.code].httpStatus;
      const problem = {
        type: '',
        title: '',
        status,
        detail: result.message,
        code: result.code,
        requestId: '',
        details: result.details,
      };
      response.writeHead(status).end(JSON.stringify(problem));
    } else {
      response.end(JSON.stringify(result));
    }
  };
  const servers = Object.entries({ 'skep.sock': '', 'docker.sock': '/docker' }).map(([name, prefix]) =>
    createServer((request, response) => void serve(request, response, prefix)).listen(join(directory, name)),
  );
  onTestFinished(() => {
    servers.forEach((server) => server.close().closeAllConnections());
    rmSync(directory, { recursive: true, force: true });
  });
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const host = `unix://${join(directory, 'skep.sock')}`;
  return {
    host,
    writes,
    projects,
    swarm: (line) => run(['--host', host, ...line.split(' ')]),
  };
}

async function run(argv: readonly string[]): ReturnType<FakeManager['swarm']> {
  const output = { stdout: '', stderr: '' };
  const spies = (['stdout', 'stderr'] as const).map((name) =>
    vi.spyOn(process[name], 'write').mockImplementation((chunk) => {
      output[name] += String(chunk);
      return true;
    }),
  );
  try {
    const exitCode = await runCommandLine(argv);
    return { exitCode, ...output };
  } finally {
    spies.forEach((spy) => spy.mockRestore());
    process.exitCode = undefined;
  }
}

/** A route that returns each response once, and then repeats the last one. */
export function inSequence(...responses: object[]): () => object {
  return () => (responses.length > 1 ? responses.shift() : responses[0]) ?? {};
}
