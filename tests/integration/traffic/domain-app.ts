import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { mustCall, type CommandResult } from '@skep/lab';

import type { LabFixture } from '../lab-fixture.ts';

export const APP_PORT = 3000;

export interface AppOptions {
  readonly revision?: string;
  readonly status?: number;
  /** Shell commands that run before the server listens. */
  readonly setup?: string;
  /** The time before each response. */
  readonly delayMs?: number;
  /** A shell command that prints the body of each response. */
  readonly body?: string;
  readonly replicas?: number;
}

/** A request that got no response has the status 0. */
export interface AppResponse {
  readonly status: number;
  readonly revision: string;
  /** The host name of the container. */
  readonly task: string;
  readonly setCookie: string;
  readonly seconds: number;
}

const WRITE_OUT =
  '%{stderr}%{http_code}|%header{x-revision}|%header{x-task}|%header{set-cookie}|%{time_total}\n';

/** Deploys a small web application behind a domain with the CLI, and calls it from outside the cluster. */
export class DomainApp {
  readonly #fixture: LabFixture;

  constructor(fixture: LabFixture) {
    this.#fixture = fixture;
  }

  /** Returns a Compose service. Each response names its revision and its task. */
  service(domains: string, settings: object, options: AppOptions = {}): Record<string, unknown> {
    const { revision = 'v1', status = 200, delayMs = 0, setup = ':', body = ':', replicas = 1 } = options;
    const headers = `Status: ${String(status)} X\\r\\nX-Revision: ${revision}\\r\\nX-Task: %s\\r\\n\\r\\n`;
    const handler = `#!/bin/sh\nusleep ${String(delayMs * 1000)}\nprintf '${headers}' "$HOSTNAME"\n${body}`;
    const install = `mkdir -p /site/cgi-bin; printf %s "$0" >/site/cgi-bin/app; chmod +x /site/cgi-bin/app`;
    const script = `${setup}; ${install}; exec httpd -f -h /site -p ${String(APP_PORT)}`;
    return {
      image: this.#fixture.image,
      entrypoint: ['sh', '-c', script, handler].map((word) => word.replaceAll('$', '$$$$')),
      stop_grace_period: '1s',
      deploy: { replicas, update_config: { monitor: '1s' }, rollback_config: { monitor: '1s' } },
      'x-skep': { domain: { hosts: domains, port: APP_PORT, certificate: 'none' }, ...settings },
    };
  }

  /** Writes a Compose file, and returns the command that deploys it. */
  deployCommand(stack: string, services: object, rest = {}): string {
    const file = join(this.#fixture.folder, `${stack}.json`);
    writeFileSync(file, JSON.stringify({ services, ...rest }));
    return `stack deploy -c ${file} ${stack}`;
  }

  api(path: string, host = 'h1'): Promise<unknown> {
    return mustCall(this.#fixture.lab.host(host).paths.apiSocket, { method: 'GET', path: `/api/v1${path}` });
  }

  /** Sends `count` requests to the proxy of a host, without retries. `flags` are those of curl. */
  async request(host: string, domain: string, count = 1, ...flags: string[]): Promise<AppResponse[]> {
    const { stderr } = await this.curl(host, domain, count, '-w', WRITE_OUT, ...flags);
    return stderr
      .trim()
      .split('\n')
      .map((line) => {
        const [status, revision = '', task = '', setCookie = '', seconds] = line.split('|');
        return { status: Number(status), revision, task, setCookie, seconds: Number(seconds) };
      });
  }

  curl(host: string, domain: string, count = 1, ...flags: string[]): Promise<CommandResult> {
    const { address } = this.#fixture.lab.host(host).paths;
    const common = ['-s', '--no-progress-meter', '--noproxy', '*', '--connect-to', `::${address}:`];
    const origin = domain.includes('://') ? domain : `http://${domain}`;
    return this.#fixture.client('curl', ...common, ...flags, `${origin}/cgi-bin/app?[1-${String(count)}]`);
  }

  /** Sends about 25 requests per second to each host before, during and after `work`. Returns all responses. */
  async during(
    hosts: readonly string[],
    domain: string,
    work: () => Promise<unknown>,
  ): Promise<AppResponse[]> {
    const done = new AbortController();
    const responses: AppResponse[] = [];
    const send = async (host: string): Promise<void> => {
      responses.push(...(await this.request(host, domain, 12, '--rate', '25/s')));
    };
    await Promise.all(hosts.map(send));
    const clients = hosts.map(async (host) => {
      while (!done.signal.aborted) {
        await send(host);
      }
      await send(host);
    });
    try {
      await work();
    } finally {
      done.abort();
      await Promise.all(clients);
    }
    return responses;
  }
}

/** Returns the distinct outcomes, such as `200 v1`, in sorted order. */
export const outcomesOf = (responses: readonly AppResponse[]): string[] =>
  [...new Set(responses.map(({ status, revision }) => `${String(status)} ${revision}`.trim()))].sort();
