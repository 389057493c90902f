import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { chown, copyFile, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';

import { fetchProgram } from './test-programs.ts';

const NOBODY = 65_534;
const START_TIMEOUT_MS = 60_000;
const ADMIN = { name: 'site-admin', password: 'password-of-the-test' };

export interface GiteaUser {
  readonly name: string;
  readonly password: string;
  readonly token: string;
}

interface GiteaStatus {
  readonly state: string;
  readonly context: string;
  readonly description: string;
  readonly targetUrl: string;
}

interface GiteaOptions {
  /** The address to listen on. The test process must be able to connect to it. */
  readonly host?: string;
  /** A command that enters a network namespace. */
  readonly prefix?: readonly string[];
  /** The largest page that the API returns. */
  readonly pageSizeMax?: number;
}

const configOf = (directory: string, url: URL, pageSizeMax: number): string => `
RUN_MODE = prod
WORK_PATH = ${directory}
[server]
HTTP_ADDR = ${url.hostname}
HTTP_PORT = ${url.port}
ROOT_URL = ${url.href}
LOCAL_ROOT_URL = ${url.href}
DISABLE_SSH = true
OFFLINE_MODE = true
[database]
DB_TYPE = sqlite3
SQLITE_JOURNAL_MODE = WAL
SQLITE_TIMEOUT = 20000
[security]
INSTALL_LOCK = true
PASSWORD_HASH_ALGO = pbkdf2_v1
[api]
MAX_RESPONSE_ITEMS = ${String(pageSizeMax)}
[webhook]
ALLOWED_HOST_LIST = loopback,private
SKIP_TLS_VERIFY = true
[picture]
DISABLE_GRAVATAR = true
ENABLE_FEDERATED_AVATAR = false
[cron.update_checker]
ENABLED = false
[mailer]
ENABLED = false
[actions]
ENABLED = false
[oauth2]
ENABLED = false
[indexer]
ISSUE_INDEXER_TYPE = db
[queue]
TYPE = channel
[log]
LEVEL = Warn
`;

async function freePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  return port;
}

/** A real Gitea server in offline mode. A `repo` argument has the form `owner/name`. */
export class GiteaServer {
  readonly url: string;
  readonly #directory: string;
  #child: ChildProcess | undefined;
  #tokenCount = 0;

  private constructor(url: string, directory: string) {
    this.url = url;
    this.#directory = directory;
  }

  static async start(options: GiteaOptions = {}): Promise<GiteaServer> {
    const url = `http://${options.host ?? '127.0.0.1'}:${String(await freePort())}`;
    const server = new GiteaServer(url, await mkdtemp(join(tmpdir(), 'skep-gitea-')));
    try {
      await server.#launch(options);
    } catch (error) {
      await server.stop();
      throw error;
    }
    return server;
  }

  async #launch({ prefix = [], pageSizeMax = 50 }: GiteaOptions): Promise<void> {
    const directory = this.#directory;
    const [program, config] = [join(directory, 'gitea'), join(directory, 'app.ini')];
    // Gitea does not run as root, and another user may have no access to the checkout.
    await copyFile(fetchProgram('gitea'), program);
    await writeFile(config, configOf(directory, new URL(this.url), pageSizeMax));
    const isRoot = process.getuid?.() === 0;
    if (isRoot) {
      await Promise.all([directory, config].map((path) => chown(path, NOBODY, NOBODY)));
    }
    const asNobody = [
      'setpriv',
      `--reuid=${String(NOBODY)}`,
      `--regid=${String(NOBODY)}`,
      '--clear-groups',
      '--pdeathsig=KILL',
    ];
    const [command, ...args] = [...prefix, ...(isRoot ? asNobody : []), program, '--config', config];
    const options = { cwd: directory, env: { PATH: process.env['PATH'], HOME: directory, USER: 'gitea' } };

    const child = spawn(command, [...args, 'web'], { ...options, stdio: ['ignore', 'pipe', 'pipe'] });
    this.#child = child;
    let log = '';
    const append = (chunk: unknown): void => {
      log = (log + String(chunk)).slice(-4000);
    };
    child.on('error', append);
    child.stdout.on('data', append);
    child.stderr.on('data', append);
    const deadlineMs = performance.now() + START_TIMEOUT_MS;
    while (!(await this.#isReady())) {
      if (child.exitCode !== null || performance.now() > deadlineMs) {
        throw new Error(`gitea did not start at ${this.url}: ${log}`);
      }
      await sleep(100);
    }
    const account = [`--username=${ADMIN.name}`, `--password=${ADMIN.password}`, '--email=admin@example.com'];
    await promisify(execFile)(
      command,
      [...args, 'admin', 'user', 'create', '--admin', '--must-change-password=false', ...account],
      options,
    );
  }

  #isReady(): Promise<boolean> {
    return fetch(`${this.url}/api/v1/version`, { signal: AbortSignal.timeout(2000) }).then(
      ({ ok }) => ok,
      () => false,
    );
  }

  async stop(): Promise<void> {
    if (this.#child?.exitCode === null && this.#child.signalCode === null) {
      this.#child.kill('SIGKILL');
      await once(this.#child, 'exit');
    }
    await rm(this.#directory, { recursive: true, force: true, maxRetries: 5 });
  }

  /** Calls a path below `/api/v1`, with the user's token or else the password. Throws unless the status is 2xx. */
  async api<T = unknown>(
    user: Omit<GiteaUser, 'token'> & { readonly token?: string },
    method: string,
    path: string,
    body?: object,
  ): Promise<T> {
    const authorization =
      user.token === undefined ? `Basic ${btoa(`${user.name}:${user.password}`)}` : `token ${user.token}`;
    const response = await fetch(`${this.url}/api/v1/${path.replace(/^\//, '')}`, {
      method,
      headers: { authorization, 'content-type': 'application/json' },
      body: body ? JSON.stringify(body) : null,
    });
    const text = await response.text();
    if (!response.ok) {
      throw new Error(`${method} ${path}: HTTP ${String(response.status)} ${text}`);
    }
    return (text === '' ? undefined : JSON.parse(text)) as T;
  }

  async createUser(
    name: string,
    { scopes = ['all'] }: { readonly scopes?: readonly string[] } = {},
  ): Promise<GiteaUser> {
    const password = `password-of-${name}`;
    await this.api(ADMIN, 'POST', 'admin/users', {
      username: name,
      password,
      email: `${name}@example.com`,
      must_change_password: false,
    });
    return { name, password, token: await this.createToken({ name, password }, scopes) };
  }

  async createToken(
    { name, password }: Omit<GiteaUser, 'token'>,
    scopes: readonly string[],
  ): Promise<string> {
    const body = { name: `token-${String(++this.#tokenCount)}`, scopes };
    return (await this.api<{ sha1: string }>({ name, password }, 'POST', `users/${name}/tokens`, body)).sha1;
  }

  /** Creates a repository with a README on the branch `main`, and returns `owner/name`. */
  async createRepository(user: GiteaUser, name: string, { isPrivate = false } = {}): Promise<string> {
    await this.api(user, 'POST', 'user/repos', {
      name,
      private: isPrivate,
      auto_init: true,
      readme: 'Default',
      default_branch: 'main',
    });
    return `${user.name}/${name}`;
  }

  cloneUrl(repo: string): string {
    return `${this.url}/${repo}.git`;
  }

  async addCollaborator(
    repo: string,
    user: GiteaUser,
    permission: 'read' | 'write' = 'write',
  ): Promise<void> {
    await this.api(ADMIN, 'PUT', `repos/${repo}/collaborators/${user.name}`, { permission });
  }

  /** Creates or replaces files, and returns the commit. With `from`, it creates the branch from that one. */
  async commitFiles(
    user: GiteaUser,
    repo: string,
    branch: string,
    files: Readonly<Record<string, string>>,
    { from }: { readonly from?: string } = {},
  ): Promise<string> {
    const { commit } = await this.api<{ commit: { sha: string } }>(user, 'POST', `repos/${repo}/contents`, {
      branch: from ?? branch,
      new_branch: branch,
      message: `Update ${branch}`,
      files: Object.entries(files).map(([path, text]) => ({
        operation: 'upload',
        path,
        content: Buffer.from(text).toString('base64'),
      })),
    });
    return commit.sha;
  }

  /** Returns the `owner/name` of the fork. */
  async fork(user: GiteaUser, repo: string): Promise<string> {
    return (await this.api<{ full_name: string }>(user, 'POST', `repos/${repo}/forks`, {})).full_name;
  }

  /** `head` is a branch, or `owner:branch` for a fork. A title that starts with `WIP:` opens a draft. */
  async openPullRequest(
    user: GiteaUser,
    repo: string,
    head: string,
    { base = 'main', title = head } = {},
  ): Promise<number> {
    return (await this.api<{ number: number }>(user, 'POST', `repos/${repo}/pulls`, { head, base, title }))
      .number;
  }

  async closePullRequest(user: GiteaUser, repo: string, number: number): Promise<void> {
    await this.api(user, 'PATCH', `repos/${repo}/pulls/${String(number)}`, { state: 'closed' });
  }

  async addWebhook(repo: string, url: string, secret: string, events: readonly string[]): Promise<void> {
    await this.api(ADMIN, 'POST', `repos/${repo}/hooks`, {
      type: 'gitea',
      active: true,
      events,
      config: { url, secret, content_type: 'json' },
    });
  }

  /** Returns the latest status of each context. */
  async statuses(repo: string, sha: string): Promise<GiteaStatus[]> {
    type Row = { status: string; context: string; description: string; target_url: string };
    const { statuses } = await this.api<{ statuses: Row[] | null }>(
      ADMIN,
      'GET',
      `repos/${repo}/commits/${sha}/status`,
    );
    return (statuses ?? []).map(({ status, context, description, target_url }) => ({
      state: status,
      context,
      description,
      targetUrl: target_url,
    }));
  }

  async comments(repo: string, number: number): Promise<{ id: string; author: string; body: string }[]> {
    type Row = { id: number; user: { login: string }; body: string };
    const rows = await this.api<Row[]>(ADMIN, 'GET', `repos/${repo}/issues/${String(number)}/comments`);
    return rows.map(({ id, user, body }) => ({ id: String(id), author: user.login, body }));
  }
}
