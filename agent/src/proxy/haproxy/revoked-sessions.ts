import type { RevokedCheck } from '../plan/project-access.ts';
import type { RuntimeApi } from './runtime-api.ts';

interface Stream {
  readonly id: string;
  /** The project's tag is the source or the destination, depending on the version of HAProxy. */
  readonly addresses: readonly string[];
  readonly server: string;
  /** It is the first or the second of two hops, which a Unix socket connects. */
  readonly hop: 'first' | 'second' | undefined;
}

function parseStream(text: string): Stream {
  const [, server = '', target] = /^ +server=(\S+) \S+(?: addr=(\S+))?/m.exec(text) ?? [];
  const found = text.matchAll(/^(?:0x.* source| +frontend=.* addr)=([\d.]+):/gm);
  const second = /^0x.* source=unix/.test(text) ? 'second' : undefined;
  return {
    id: text.slice(0, text.indexOf(':')),
    addresses: [...found].map(([, address = '']) => address),
    server,
    hop: target === 'unix' ? 'first' : second,
  };
}

/**
 * Selects the streams of `show sess all` whose container has lost access. A second hop does not show its client, so any
 * first hop of the project may lead to its server.
 */
function revokedStreams(dump: string, isRevoked: RevokedCheck): Stream[] {
  const streams = dump.split(/^(?=0x[\da-f]+:)/m).map(parseStream);
  const behindHop = [...new Set(streams.filter(({ hop }) => hop === 'second').map(({ server }) => server))];
  return streams.filter(({ addresses, server, hop }) =>
    (hop === 'first' ? behindHop : [server]).some((each) =>
      addresses.some((address) => isRevoked(each, address)),
    ),
  );
}

/** Ends WebSockets and other long connections, which the rules check only at their start. Earlier workers have some too. */
export async function endRevokedSessions(master: RuntimeApi, isRevoked: RevokedCheck): Promise<void> {
  for (const [, pid = ''] of (await master.send('show proc; quit')).matchAll(/^(\d+) +worker/gm)) {
    for (const { id } of revokedStreams(await master.send(`@!${pid} show sess all; quit`), isRevoked)) {
      await master.send(`@!${pid} shutdown session ${id}; quit`);
    }
  }
}
