import { X509Certificate } from 'node:crypto';
import { hostname } from 'node:os';
import { buffer } from 'node:stream/consumers';
import { connect as connectTls } from 'node:tls';

import { password as promptPassword, confirm, isCancel } from '@clack/prompts';

import { HttpPool } from '@skep/io/http-pool';
import { SwarmError, defined, errorMessage, stringAt } from '@skep/kernel';
import { LOGIN_TOKEN_PREFIX } from '@skep/model';

import { parseHostResponse } from '../connection/connection.ts';
import { DEFAULT_CONTEXT, readContexts, removeContext, writeContexts } from '../connection/contexts.ts';
import { fingerprintOf, hasFingerprint } from '../connection/fingerprint.ts';
import { DEFAULT_SOCKET, parseHost } from '../connection/target.ts';
import { note, print, printList, type ListOptions } from '../terminal/output.ts';
import { isInteractive, promptText } from '../terminal/prompts.ts';
import { anonymousClient, logInWithBrowser } from './browser-login.ts';
import type { Command } from './command.ts';
import { registerLogout } from './logout.ts';
import { signInWithPassword } from './password-sign-in.ts';

interface LoginOptions {
  readonly user?: string;
  readonly browser: boolean;
  readonly passwordStdin?: boolean;
  readonly code?: string;
  readonly enrollTotp?: boolean;
  readonly caFingerprint?: string;
  readonly name?: string;
  readonly days: string;
}

/** Registers `swarm context`, `swarm login` and `swarm logout`. */
export function registerContext(program: Command): void {
  const context = program.command('context').description('manage contexts (saved cluster connections)');
  context
    .command('ls')
    .description('list contexts')
    .examples('swarm context ls')
    .listOptions('names')
    .action((options: ListOptions) => {
      const { current, contexts, localProject } = readContexts();
      const all = {
        [DEFAULT_CONTEXT]: { host: `unix://${DEFAULT_SOCKET}`, project: localProject },
        ...contexts,
      };
      printList(
        {
          // Never print the tokens.
          items: Object.entries(all).map(([name, { host, project }]) => ({
            name,
            host,
            project,
            current: name === current,
          })),
          header: ['NAME', 'HOST', 'PROJECT'],
          row: (item) => [`${item.name}${item.current ? ' *' : ''}`, item.host, item.project ?? ''],
          id: ({ name }) => name,
          fields: ({ name }) => ({ Name: name }),
        },
        options,
      );
    });
  context
    .command('use <name>')
    .description('set the current context')
    .examples('swarm context use production')
    .action((name: string) => {
      const file = readContexts();
      if (name !== DEFAULT_CONTEXT && file.contexts[name] === undefined) {
        throw new SwarmError('not_found', `context "${name}" does not exist; see "swarm context ls"`);
      }
      writeContexts({ ...file, current: name });
      print(name);
    });
  context
    .command('rm <name>')
    .description('remove a context and its stored token; "swarm logout" also revokes the token')
    .examples('swarm context rm production')
    .action((name: string) => {
      removeContext(name);
      print(name);
    });
  program
    .command('login <url>')
    .description('sign in to a manager and save an API token in a context')
    .examples('swarm login https://10.0.0.1:8377', 'swarm login --user ada https://10.0.0.1:8377')
    .option('--no-browser', 'print the address at which to approve the login, but do not open it')
    .option('-u, --user <name>', 'sign in with the password of this user (default: approve in a browser)')
    .option('--password-stdin', 'read the password from stdin')
    .option(
      '--code <text>',
      'code of the authenticator app, or a recovery code (default: prompt if required)',
    )
    .option('--enroll-totp', 'set up an authenticator app as the second factor')
    .option(
      '--ca-fingerprint <sha256>',
      'expected fingerprint of the cluster CA, as shown by "swarm ca --fingerprint" (default: prompt)',
    )
    .option('--name <name>', 'context name (default: the host in the URL)')
    .option('--days <days>', 'number of days until the token expires', '30')
    .action((url: string, options: LoginOptions) => logIn(url, options));
  registerLogout(program);
}

async function logIn(url: string, options: LoginOptions): Promise<void> {
  const target = parseHost(url);
  if (target.kind !== 'tls') {
    throw new SwarmError(
      'invalid_argument',
      'a Unix socket does not require sign-in; use the https:// URL of a manager',
    );
  }
  if (
    options.user === undefined &&
    (options.passwordStdin ?? options.code ?? options.enrollTotp) !== undefined
  ) {
    throw new SwarmError('invalid_argument', '--password-stdin, --code and --enroll-totp require --user');
  }
  const caPem = target.url.startsWith('https:')
    ? await trustedCa(new URL(target.url), options.caFingerprint)
    : undefined;
  if (options.user === undefined) {
    const request = { url: target.url, days: Number(options.days), opensBrowser: options.browser };
    const login = await logInWithBrowser(anonymousClient(target.url, caPem), request);
    saveLogin({ ...login, host: target.url, caPem }, options);
    return;
  }
  const password = await readPassword(options.passwordStdin === true);
  const pool = HttpPool.direct({ ca: caPem });
  const call = async (
    method: 'POST' | 'DELETE',
    path: string,
    body: unknown,
    headers: Record<string, string>,
  ) =>
    pool.request(
      `${target.url}/api/v1${path}`,
      defined({
        method,
        headers: {
          'content-type': 'application/json',
          'x-requested-with': 'swarm-cli',
          origin: target.url,
          ...headers,
        },
        body: body === undefined ? undefined : JSON.stringify(body),
      }),
    );
  const { cookie, body: me } = await signInWithPassword((path, body) => call('POST', path, body, {}), {
    username: options.user,
    password,
    code: options.code,
    terminal: isInteractive() ? { prompt: promptText, note } : undefined,
    enrollTotp: options.enrollTotp,
  });
  const role = stringAt(me, 'role');
  const createToken = (tokenName: string) =>
    call('POST', '/tokens', { name: tokenName, role, days: Number(options.days) }, { cookie });
  const tokenName = `${LOGIN_TOKEN_PREFIX}${hostname()}`.slice(0, 100);
  let created = await createToken(tokenName);
  if (created.statusCode === 409) {
    // An earlier login from this host has the name, and another context may still use its token.
    await created.body.dump();
    created = await createToken(`${tokenName} ${new Date().toISOString().replace(/[^\d]/g, '')}`);
  }
  const response = await created.body.text();
  await call('DELETE', '/session', undefined, { cookie })
    .then(async (ended) => parseHostResponse(ended.statusCode, await ended.body.text()))
    .catch((error: unknown) => {
      note(
        `warning: the temporary session of this login stays open until it expires: ${errorMessage(error)}`,
      );
    });
  const token = stringAt(parseHostResponse(created.statusCode, response), 'token');
  if (token === undefined) {
    throw new SwarmError(
      'data_loss',
      `${target.url} returned no token; check that it is the address of a manager`,
    );
  }
  saveLogin({ host: target.url, caPem, token, user: options.user, role }, options);
}

interface Login {
  readonly host: string;
  readonly caPem: string | undefined;
  readonly token: string;
  readonly user: string;
  readonly role: string | undefined;
}

function saveLogin({ host, caPem, token, user, role }: Login, options: LoginOptions): void {
  const name = options.name ?? new URL(host).hostname;
  const file = readContexts();
  // A new login keeps the selected project of the context.
  const { project } = file.contexts[name] ?? {};
  writeContexts({
    ...file,
    current: name,
    contexts: {
      ...file.contexts,
      [name]: defined({ host, token, caPem, project }),
    },
  });
  print(
    `Signed in as ${user} (${role}). The current context is ${name}; its token expires in ${options.days} days.`,
  );
}

/** Returns the manager's root CA if it matches the fingerprint or the user accepts it. */
async function trustedCa(url: URL, fingerprint: string | undefined): Promise<string> {
  const root = await fetchRootCertificate(url);
  const actual = fingerprintOf(root);
  if (fingerprint !== undefined) {
    if (!hasFingerprint(root, fingerprint)) {
      throw new SwarmError(
        'unauthenticated',
        `--ca-fingerprint does not match: the manager's CA has fingerprint ${actual}`,
      );
    }
    return root.toString();
  }
  if (!process.stdin.isTTY) {
    throw new SwarmError(
      'unauthenticated',
      `--ca-fingerprint is required without a terminal; the manager's CA has fingerprint ${actual}`,
    );
  }
  const response = await confirm({
    message: `The manager's CA has this fingerprint:\n  ${actual}\nDo you trust it?`,
    initialValue: false,
  });
  if (isCancel(response) || !response) {
    throw new SwarmError('cancelled', 'sign-in cancelled: the CA is not trusted');
  }
  return root.toString();
}

function fetchRootCertificate(url: URL): Promise<X509Certificate> {
  return new Promise((resolve, reject) => {
    // Only the certificate is read over this connection; nothing is sent before it is trusted.
    const socket = connectTls(
      { host: url.hostname, port: Number(url.port || 443), rejectUnauthorized: false },
      () => {
        let certificate = socket.getPeerCertificate(true);
        while (
          (certificate.issuerCertificate as typeof certificate | undefined) !== undefined &&
          certificate.issuerCertificate.fingerprint256 !== certificate.fingerprint256
        ) {
          certificate = certificate.issuerCertificate;
        }
        socket.end();
        resolve(new X509Certificate(certificate.raw));
      },
    );
    socket.on('error', (error: Error) =>
      reject(new SwarmError('unavailable', `cannot reach ${url.origin}: ${error.message}`)),
    );
  });
}

async function readPassword(isStdin: boolean): Promise<string> {
  if (isStdin) {
    return (await buffer(process.stdin)).toString().replace(/\r?\n$/, '');
  }
  const response = await promptPassword({ message: 'Password' });
  if (isCancel(response)) {
    throw new SwarmError('cancelled', 'cancelled at the password prompt');
  }
  return response;
}
