import { hostname } from 'node:os';

import { createClient, type Client, type ResponseOf } from '@skep/contract';
import { HttpPool } from '@skep/io/http-pool';
import { spawn } from '@skep/io/process';
import { sleep } from '@skep/io/timers';
import { SwarmError, defined, errorMessage, isSwarmError } from '@skep/kernel';

import { note } from '../terminal/output.ts';
import { isInteractive } from '../terminal/prompts.ts';

const POLL_MS = 2000;
/** Errors during a failover or a restart of the manager. */
const TRANSIENT_CODES: ReadonlySet<string> = new Set(['unavailable', 'not_leader', 'deadline_exceeded']);

type Login = NonNullable<ResponseOf<'pollCliLogin'>['login']>;

interface BrowserLoginOptions {
  readonly url: string;
  readonly days: number;
  readonly opensBrowser: boolean;
}

/** Returns a client without credentials. */
export function anonymousClient(url: string, caPem: string | undefined): Client {
  const pool = HttpPool.direct({ ca: caPem });
  return createClient(async ({ method, path, headers, body }) => {
    try {
      const response = await pool.request(url + path, defined({ method, headers, body }));
      return { status: response.statusCode, body: await response.body.text() };
    } catch (cause) {
      throw new SwarmError('unavailable', `cannot reach ${url}: ${errorMessage(cause)}`, { cause });
    }
  });
}

/** Shows a code, and waits until a user approves it in the console, on any device. */
export async function logInWithBrowser(
  client: Client,
  options: BrowserLoginOptions,
  wait: (ms: number) => Promise<void> = sleep,
): Promise<Login> {
  const start = async (): Promise<ResponseOf<'startCliLogin'>> => {
    const name = hostname().replace(/[^\w.-]/g, '-');
    const body = { hostname: name.slice(0, 64), origin: options.url, days: options.days };
    const started = await client.call('startCliLogin', { body });
    note(`Open ${started.url} in a browser, and enter the code ${started.userCode}`);
    return started;
  };
  let pending = await start();
  if (options.opensBrowser) {
    openBrowser(pending.url);
  }
  note('Waiting for approval...');
  // Polling stops before the code expires, so an unknown code indicates a failover.
  const deadlineMs = performance.now() + pending.expiresInMs - 2 * POLL_MS;
  while (performance.now() < deadlineMs) {
    await wait(POLL_MS);
    try {
      const { login } = await client.call('pollCliLogin', { body: { deviceCode: pending.deviceCode } });
      if (login !== null) {
        return login;
      }
    } catch (error) {
      if (isSwarmError(error, 'unauthenticated')) {
        note(`The code is no longer valid: ${error.message}`);
        pending = await start();
      } else if (!isSwarmError(error) || !TRANSIENT_CODES.has(error.code)) {
        throw error;
      }
    }
  }
  throw new SwarmError('deadline_exceeded', 'the login was not approved in time; run "swarm login" again');
}

/** Opens the URL if this terminal has a desktop. A failure is harmless, because the URL is printed. */
function openBrowser(url: string): void {
  const isMac = process.platform === 'darwin';
  const { DISPLAY, WAYLAND_DISPLAY, SSH_CONNECTION } = process.env;
  const hasDesktop = SSH_CONNECTION === undefined && (isMac || (DISPLAY ?? WAYLAND_DISPLAY) !== undefined);
  if (hasDesktop && isInteractive() && /^https?:\/\//.test(url)) {
    spawn(isMac ? 'open' : 'xdg-open', [url], { stdio: 'ignore', detached: true })
      .on('error', () => undefined)
      .unref();
  }
}
