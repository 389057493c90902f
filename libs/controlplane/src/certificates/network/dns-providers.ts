import { lookup } from 'node:dns/promises';
import { userInfo } from 'node:os';

import { isErrno } from '@skep/io/fs';
import { run } from '@skep/io/process';
import { formatHostPort, parseHostPort, unwrap } from '@skep/kernel';
import type { ChallengeRecord, Rfc2136Server } from '@skep/model';

import type { CertificateNetwork } from '../certificate-ports.ts';
import { detailOf } from '../issuance-error.ts';
import { resolverFor, zoneOf } from './dns-queries.ts';

const TIMEOUT_MS = 120_000;
const TTL_SECONDS = 60;
/** The programs of Knot and BIND. They accept the same commands. */
const NSUPDATE_PROGRAMS = ['knsupdate', 'nsupdate'] as const;

/** Publishes or removes a TXT record through the configured provider. */
export const updateRecord: CertificateNetwork['updateRecord'] = async (action, record, context) => {
  const { settings, signal } = context;
  const provider = settings.dnsProvider;
  if (provider === undefined) {
    throw new Error('no DNS provider is configured');
  }
  if (provider.type === 'hook') {
    const program = `skep-dns-${provider.name}`;
    if (!(await runIfInstalled(program, [action, `${record.name}.`, record.value], { signal }))) {
      throw new Error(`${program} is not installed on the leader; install it on every manager`);
    }
    return;
  }
  const input = await nsupdateScript(provider, action === 'present' ? 'add' : 'delete', record);
  for (const program of NSUPDATE_PROGRAMS) {
    // -v selects TCP. The key is part of the input, because other users can read arguments.
    if (await runIfInstalled(program, ['-v'], { input, signal, secret: provider.secret })) {
      return;
    }
  }
  throw new Error(
    'nsupdate is not installed on the leader; install knot-dnsutils or bind9-dnsutils on every manager',
  );
};

async function nsupdateScript(
  { server, keyName, algorithm, secret }: Rfc2136Server,
  operation: 'add' | 'delete',
  { name, value }: ChallengeRecord,
): Promise<string> {
  const { host, port = 53 } = unwrap(parseHostPort(server));
  const { address } = await lookup(host);
  const zone = await zoneOf(name, resolverFor([formatHostPort(address, port)])).catch((error: unknown) => {
    throw new Error(`${server} does not serve its zone (${detailOf(error)})`);
  });
  const ttl = operation === 'add' ? ` ${String(TTL_SECONDS)}` : '';
  return [
    `server ${address} ${String(port)}`,
    `key ${algorithm}:${keyName} ${secret}`,
    `zone ${zone}.`,
    `update ${operation} ${name}.${ttl} TXT "${value}"`,
    'send',
    '',
  ].join('\n');
}

/**
 * Runs a program without a shell, as the manager's user, with only PATH, LANG and HOME set. Returns false if it is not
 * installed, and rejects with its last error message if it fails.
 */
async function runIfInstalled(
  program: string,
  args: readonly string[],
  {
    input,
    signal,
    secret,
  }: { readonly input?: string; readonly signal: AbortSignal; readonly secret?: string },
): Promise<boolean> {
  const { PATH, LANG } = process.env;
  const env = { PATH, LANG, HOME: userInfo().homedir };
  const options = {
    cwd: '/',
    env,
    signal,
    timeoutMs: TIMEOUT_MS,
    killGroup: true,
    discard: 'stdout',
  } as const;
  const result = await run(program, args, { ...options, ...(input === undefined ? {} : { input }) }).catch(
    (error: unknown) => {
      if (!isErrno(error, 'ENOENT')) {
        throw error;
      }
    },
  );
  if (result !== undefined && result.exitCode !== 0) {
    const { exitCode, stderr } = result;
    const line = (secret === undefined ? stderr : stderr.replaceAll(secret, '***')).trim().split('\n').at(-1);
    const exit = exitCode === null ? 'timed out or was killed' : `exited with code ${String(exitCode)}`;
    throw new Error(`${program} ${exit}${line ? `: ${line.replace(/^;+ /, '')}` : ''}`);
  }
  return result !== undefined;
}
