import { SwarmError, defined, errorMessage, isSwarmError } from '@skep/kernel';

import { connect } from '../connection/connection.ts';
import { DEFAULT_CONTEXT, readContexts, removeContext, type Context } from '../connection/contexts.ts';
import { parseHost } from '../connection/target.ts';
import { note, print } from '../terminal/output.ts';
import type { Command } from './command.ts';

export function registerLogout(program: Command): void {
  program
    .command('logout [name]')
    .description('revoke the token of a context, and remove the context (default: the current one)')
    .examples('swarm logout', 'swarm logout production')
    .action((name: string | undefined) =>
      logOut(name ?? program.opts<{ context?: string }>().context ?? process.env['SKEP_CONTEXT']),
    );
}

async function logOut(selected: string | undefined): Promise<void> {
  const { current, contexts } = readContexts();
  const name = selected ?? current;
  const context = contexts[name];
  if (context?.token === undefined) {
    const reason = context === undefined && name !== DEFAULT_CONTEXT ? 'does not exist' : 'has no token';
    throw new SwarmError('not_found', `context "${name}" ${reason}; see "swarm context ls"`);
  }
  try {
    await revokeToken(context);
  } catch (cause) {
    if (!isSwarmError(cause, 'unauthenticated')) {
      const message = `the token was not revoked, so context "${name}" is still signed in: ${errorMessage(cause)}`;
      throw new SwarmError(isSwarmError(cause) ? cause.code : 'unavailable', message, { cause });
    }
    note(`The token was not revoked, because the manager already rejects it: ${cause.message}`);
  }
  removeContext(name);
  print(name);
}

async function revokeToken({ host, token, caPem }: Context): Promise<void> {
  const { client } = connect({
    ...parseHost(host),
    ...defined<Omit<Context, 'host' | 'project'>>({ token, caPem }),
  });
  const { name, tokenId = name } = await client.call('getMe', {});
  await client.call('removeToken', { params: { token: tokenId } });
}
