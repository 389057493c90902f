import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo, Server as NetServer } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

/** Repositories of a test, served by git's own program over HTTP on loopback. */
export class GitServer {
  readonly dir = mkdtempSync(join(tmpdir(), 'skep-git-server-'));
  readonly #server: Server;
  /** `user:password` that it asks for; anybody may read without. */
  login: string | undefined;
  /** The requests received, such as `GET /shop.git/info/refs`. */
  readonly requests: string[] = [];

  constructor() {
    this.#server = createServer((request, response) => {
      this.#respond(request, response);
    });
  }

  /** Listens on loopback, or takes over `listener`. */
  async start(listener?: NetServer): Promise<this> {
    await once(
      listener === undefined ? this.#server.listen(0, '127.0.0.1') : this.#server.listen(listener),
      'listening',
    );
    return this;
  }

  stop(): void {
    this.#server.closeAllConnections();
    this.#server.close();
    rmSync(this.dir, { recursive: true, force: true });
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  address(name = 'shop'): string {
    return `http://${(this.#server.address() as AddressInfo).address}:${String(this.port)}/${name}.git`;
  }

  /** Runs git in a repository. */
  git(name: string, ...args: readonly string[]): string {
    return execFileSync('git', ['-C', join(this.dir, `${name}.git`), ...args], {
      encoding: 'utf8',
      env: {
        PATH: process.env['PATH'],
        HOME: this.dir,
        GIT_CONFIG_NOSYSTEM: '1',
        GIT_AUTHOR_NAME: 'Ann',
        GIT_AUTHOR_EMAIL: 'ann@example.com',
        GIT_COMMITTER_NAME: 'Ann',
        GIT_COMMITTER_EMAIL: 'ann@example.com',
      },
    }).trim();
  }

  /** Commits these files and returns the commit ID. Creates the repository if needed. */
  commit(files: Readonly<Record<string, string>>, subject = 'Change the shop', name = 'shop'): string {
    const work = join(this.dir, `${name}.git`);
    mkdirSync(work, { recursive: true });
    this.git(name, '-c', 'init.defaultBranch=main', 'init', '--quiet');
    this.git(name, 'config', 'uploadpack.allowFilter', 'true');
    this.git(name, 'config', 'uploadpack.allowAnySHA1InWant', 'true');
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(dirname(join(work, path)), { recursive: true });
      writeFileSync(join(work, path), text);
    }
    this.git(name, 'add', '--all');
    this.git(name, 'commit', '--quiet', '--allow-empty', '-m', subject);
    return this.git(name, 'rev-parse', 'HEAD');
  }

  /** Commits a submodule at `path` and returns the commit ID. */
  addSubmodule(
    name: string,
    { path, url, commit }: Readonly<Record<'path' | 'url' | 'commit', string>>,
  ): string {
    this.git(name, 'config', '--file=.gitmodules', `submodule.${path}.path`, path);
    this.git(name, 'config', '--file=.gitmodules', `submodule.${path}.url`, url);
    // Without its directory, the next commit would remove the submodule.
    mkdirSync(join(this.dir, `${name}.git`, path), { recursive: true });
    this.git(name, 'update-index', '--add', '--cacheinfo', `160000,${commit},${path}`);
    return this.commit({}, `Add ${path}`, name);
  }

  #respond(request: IncomingMessage, response: ServerResponse): void {
    const url = new URL(request.url ?? '/', 'http://localhost');
    this.requests.push(`${request.method ?? ''} ${url.pathname}`);
    const wanted = this.login && `Basic ${Buffer.from(this.login).toString('base64')}`;
    if (wanted !== undefined && request.headers.authorization !== wanted) {
      response.writeHead(401, { 'www-authenticate': 'Basic realm="git"' }).end();
      return;
    }
    const backend = spawn('git', ['http-backend'], {
      env: {
        PATH: process.env['PATH'],
        HOME: this.dir,
        GIT_CONFIG_NOSYSTEM: '1',
        GIT_PROJECT_ROOT: this.dir,
        GIT_HTTP_EXPORT_ALL: '1',
        GIT_PROTOCOL: String(request.headers['git-protocol'] ?? ''),
        REQUEST_METHOD: request.method,
        PATH_INFO: url.pathname,
        QUERY_STRING: url.search.slice(1),
        CONTENT_TYPE: request.headers['content-type'],
        HTTP_CONTENT_ENCODING: request.headers['content-encoding'],
      },
    });
    request.pipe(backend.stdin);
    backend.stdin.on('error', () => undefined);
    const chunks: Buffer[] = [];
    backend.stdout.on('data', (chunk: Buffer) => chunks.push(chunk));
    backend.on('close', () => {
      const output = Buffer.concat(chunks);
      const end = output.indexOf('\r\n\r\n');
      const headers = output
        .subarray(0, end)
        .toString()
        .split('\r\n')
        .map((line) => line.split(': ', 2) as [string, string]);
      const status = headers.find(([key]) => key === 'Status')?.[1] ?? '200';
      response.writeHead(Number(status.slice(0, 3)), Object.fromEntries(headers));
      response.end(output.subarray(end + 4));
    });
  }
}
