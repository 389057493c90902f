import type { Duplex } from 'node:stream';

import { SESSION_ID_HEADER, serveGrpc } from '@skep/buildkit';
import { SwarmError } from '@skep/kernel';

import type { DockerApiContext } from '../context.ts';
import type { Exchange } from '../exchange.ts';
import type { Route } from '../router.ts';
import { BuildHistory } from './build-history.ts';
import type { BuildRun } from './build-run.ts';
import { ClientSession, SHARED_KEY_HEADER } from './client-session.ts';
import { controlMethods } from './control-service.ts';
import { frontendMethods } from './frontend-service.ts';
import { Rendezvous } from './rendezvous.ts';

/** Builds and their clients' sessions, which come over connections of their own. */
export class BuildsUnderWay {
  readonly runs = new Rendezvous<BuildRun>('the build');
  readonly sessions = new Rendezvous<ClientSession>('the session');
  readonly history: BuildHistory;

  constructor({ buildHistoryDirectory, log }: DockerApiContext) {
    this.history = new BuildHistory(buildHistoryDirectory, log);
  }

  /** Settles when the client has closed it. */
  async keepSession(session: ClientSession): Promise<void> {
    this.sessions.put(session.id, session);
    await new Promise<void>((resolve) => {
      if (session.signal.aborted) {
        resolve();
      }
      session.signal.addEventListener('abort', () => resolve(), { once: true });
    });
    this.sessions.remove(session.id, session);
  }
}

/**
 * What `docker build`, `docker buildx` and Compose build with: BuildKit's protocol in front of our own builder. `/grpc` takes
 * a client's calls, `/session` is where we call the client.
 */
export function buildkitRoutes(context: DockerApiContext, builds: BuildsUnderWay): Route[] {
  return [
    {
      method: 'POST',
      path: '/grpc',
      handle: async (exchange) => {
        // A client that builds targets on each other still needs them while its connection lasts.
        const scraps = new Set<string>();
        const methods = new Map([
          ...controlMethods(context, builds, scraps),
          ...frontendMethods(context, builds),
        ]);
        serveGrpc(
          await becomeHttp2(exchange),
          methods,
          () => void removeScraps(context, scraps),
          clockHeader,
        );
      },
    },
    {
      method: 'POST',
      path: '/session',
      handle: async (exchange) => {
        const id = exchange.header(SESSION_ID_HEADER);
        if (id === undefined || id === '') {
          throw new SwarmError('invalid_argument', `the header ${SESSION_ID_HEADER} is missing`);
        }
        await builds.keepSession(
          new ClientSession(id, await becomeHttp2(exchange), exchange.header(SHARED_KEY_HEADER)),
        );
      },
    },
  ];
}

/** buildx computes the duration of a running build from this header, and crashes without it. */
function clockHeader(): Record<string, string> {
  return { 'buildkit-current-timestamp': new Date().toISOString() };
}

async function removeScraps({ engine, log }: DockerApiContext, scraps: ReadonlySet<string>): Promise<void> {
  for (const imageId of scraps) {
    try {
      if ((await engine.images.inspect(imageId)).tags.length === 0) {
        await engine.images.remove(imageId);
      }
    } catch (err: unknown) {
      log.debug({ err, imageId }, 'failed to remove a temporary build image');
    }
  }
}

async function becomeHttp2(exchange: Exchange): Promise<Duplex> {
  if (!exchange.isHijackable) {
    throw new SwarmError('invalid_argument', `${exchange.path} requires an upgrade to HTTP/2 (h2c)`);
  }
  await exchange.skipBody();
  return exchange.hijack('application/grpc');
}
