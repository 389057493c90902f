import { isErrno } from '@skep/io/fs';
import { run } from '@skep/io/process';
import type { DnsProvider } from '@skep/model';

import { helperEnvironment } from '../../../cluster/credentials/helper-environment.ts';

const TIMEOUT_MS = 120_000;

export const PIPX_COMMAND =
  "PIPX_HOME=/opt/pipx PIPX_BIN_DIR=/usr/local/bin pipx install 'dns-lexicon[route53]'";

/** Returns the programs of which a provider needs one, and how to install it. */
export function dnsProgramOf(provider: DnsProvider): { readonly names: string[]; readonly remedy: string } {
  switch (provider.type) {
    case 'api':
      return { names: ['lexicon'], remedy: `run "apt install lexicon" or "${PIPX_COMMAND}"` };
    case 'hook':
      return { names: [`skep-dns-${provider.name}`], remedy: 'install it in /usr/local/bin' };
    case 'rfc2136':
      // The programs of Knot and BIND accept the same commands.
      return { names: ['knsupdate', 'nsupdate'], remedy: 'install knot-dnsutils or bind9-dnsutils' };
  }
}

/** The program is missing or too old. The message includes the remedy. */
export class DnsProgramError extends Error {}

interface ProgramOptions {
  readonly signal: AbortSignal;
  readonly input?: string;
  readonly env?: Readonly<Record<string, string>>;
  /** Masked in error messages. */
  readonly secrets?: readonly string[];
}

/** Runs the program of a provider without a shell, and returns its output. Rejects with its last error message. */
export async function runDnsProgram(
  provider: DnsProvider,
  args: readonly string[],
  { env, secrets = [], ...rest }: ProgramOptions,
): Promise<string> {
  const { names, remedy } = dnsProgramOf(provider);
  const options = {
    ...rest,
    ...(provider.type === 'api' ? {} : { discard: 'stdout' as const }),
    cwd: '/',
    env: { ...(await helperEnvironment()), ...env },
    timeoutMs: TIMEOUT_MS,
    killGroup: true,
  };
  for (const program of names) {
    const result = await run(program, args, options).catch((error: unknown) => {
      if (!isErrno(error, 'ENOENT')) {
        throw error;
      }
    });
    if (result?.exitCode === 0) {
      return result.stdout.toString();
    }
    if (result !== undefined) {
      const line = lastLine(result.stderr, secrets).replace(/^;+ /, '');
      const exit =
        result.exitCode === null ? 'timed out or was killed' : `exited with code ${String(result.exitCode)}`;
      throw new Error(`${program} ${exit}${line ? `: ${line}` : ''}`);
    }
  }
  throw new DnsProgramError(
    `${names.join(' or ')} is not installed on the leader; on every manager, ${remedy}`,
  );
}

/** Returns the last line of a program's output, with the secrets masked. */
export function lastLine(output: string, secrets: readonly string[]): string {
  const masked = secrets
    .toSorted((a, b) => b.length - a.length)
    .reduce((text, secret) => text.replaceAll(secret, '***'), output);
  return masked.trim().split('\n').at(-1) ?? '';
}
