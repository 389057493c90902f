import type { Duplex } from 'node:stream';

import { SESSION_ID_HEADER, serveGrpc } from '@skep/buildkit';
import { SwarmError } from '@skep/kernel';

import type { DockerApiContext } from '../context.ts';
import type { Exchange } from '../http/exchange.ts';
import { route, type Route } from '../http/router.ts';
import type { ActiveBuilds } from './active-builds.ts';
import { ClientSession, SHARED_KEY_HEADER } from './client-session.ts';
import { controlMethods } from './control-service.ts';
import { frontendMethods } from './frontend-service.ts';

/**
 * Serves the BuildKit API on top of Skep's builder, for `docker build`, `docker buildx` and Compose. `/grpc` receives
 * the client's calls. On `/session` the daemon calls the client.
 */
export function buildkitRoutes(context: DockerApiContext, builds: ActiveBuilds): Route[] {
  return [
    route('POST /grpc', async (exchange) => {
      // One target can be based on another, so these images are kept until the connection closes.
      const temporaryImages = new Set<string>();
      const methods = new Map([
        ...controlMethods(context, builds, temporaryImages),
        ...frontendMethods(context, builds),
      ]);
      serveGrpc(
        await upgradeToHttp2(exchange),
        methods,
        () => void removeTemporaryImages(context, temporaryImages),
        clockHeader,
      );
    }),
    route('POST /session', async (exchange) => {
      const id = exchange.header(SESSION_ID_HEADER);
      if (id === undefined || id === '') {
        throw new SwarmError('invalid_argument', `the header ${SESSION_ID_HEADER} is missing`);
      }
      await builds.holdSession(
        new ClientSession(id, await upgradeToHttp2(exchange), exchange.header(SHARED_KEY_HEADER)),
      );
    }),
  ];
}

/** buildx computes the duration of a running build from this header, and crashes without it. */
function clockHeader(): Record<string, string> {
  return { 'buildkit-current-timestamp': new Date().toISOString() };
}

export async function removeTemporaryImages(
  { engine, log }: DockerApiContext,
  temporaryImages: ReadonlySet<string>,
): Promise<void> {
  for (const imageId of temporaryImages) {
    try {
      if ((await engine.images.inspect(imageId)).tags.length === 0) {
        await engine.images.remove(imageId);
      }
    } catch (err: unknown) {
      log.debug({ err, imageId }, 'failed to remove a temporary build image');
    }
  }
}

async function upgradeToHttp2(exchange: Exchange): Promise<Duplex> {
  if (!exchange.isHijackable) {
    throw new SwarmError('invalid_argument', `${exchange.path} requires an upgrade to HTTP/2 (h2c)`);
  }
  // dockerode sends an empty chunked body, whose last chunk must not reach the HTTP/2 parser.
  await exchange.json();
  const connection = exchange.hijack('application/grpc');
  if ('encrypted' in connection) {
    // TLS writes are asynchronous. Node aborts if one that began before an HTTP/2 session completes during it.
    await new Promise((resolve) => connection.write('', () => setImmediate(resolve)));
    exchange.signal.throwIfAborted();
  }
  return connection;
}
