import { randomUUID } from 'node:crypto';
import { once } from 'node:events';

import { CONTROL, type Exporter, type SolveRequest } from '@skep/buildkit';
import { parseBuildOutputs } from '@skep/docker-api';
import { SwarmError } from '@skep/kernel';

import type { BuildRequest } from '../../engine/api/build-api.ts';
import type { DockerApiContext } from '../context.ts';
import type { Exchange } from '../http/exchange.ts';
import { ProgressStream } from '../http/progress-stream.ts';
import type { ActiveBuilds } from './active-builds.ts';
import { toGrpcError } from './build-failure.ts';
import { BuildRun } from './build-run.ts';
import { solve } from './control-service.ts';
import { IMAGE_TYPES, checkExporter } from './exporter-options.ts';
import { removeTemporaryImages } from './gateway.ts';

/** Values of `remote`: the session serves the context, or a second request uploads it. */
const CLIENT_SESSION = 'client-session';
const UPLOAD_REQUEST = 'upload-request';

/** Handles `POST /build?version=2`: a BuildKit build whose progress is sent as JSON lines. */
export async function buildOverHttp(
  context: DockerApiContext,
  builds: ActiveBuilds,
  exchange: Exchange,
  request: BuildRequest,
): Promise<void> {
  const id = exchange.text('buildid') ?? randomUUID();
  if (id.startsWith(`${UPLOAD_REQUEST}:`)) {
    return receiveUpload(builds, exchange, id.slice(UPLOAD_REQUEST.length + 1));
  }
  const remote = exchange.text('remote');
  const { source, tags = [], ...options } = request;
  const solveRequest = solveRequestOf(exchange, tags);
  const progress = new ProgressStream(exchange);
  const controller = new AbortController();
  const temporaryImages = new Set<string>();
  builds.httpBuilds.put(id, controller);
  try {
    await progress.run(async () => {
      const signal = AbortSignal.any([exchange.signal, controller.signal]);
      let overrides: Partial<BuildRequest> = remote === CLIENT_SESSION ? options : { ...options, source };
      if (remote === UPLOAD_REQUEST) {
        // The client starts the upload after it has received the status.
        progress.open();
        overrides = {
          ...options,
          source: { kind: 'archive', archive: await builds.uploads.find(id, signal) },
        };
      }
      const run = new BuildRun(solveRequest, overrides);
      await report(exchange, progress, run, solve(context, builds, { run, signal, temporaryImages }));
    });
  } finally {
    controller.abort();
    builds.httpBuilds.remove(id, controller);
    await removeTemporaryImages(context, temporaryImages);
  }
}

async function report(
  exchange: Exchange,
  progress: ProgressStream,
  run: BuildRun,
  solving: Promise<Record<string, string>>,
): Promise<void> {
  const isQuiet = exchange.flag('q');
  const sendTrace = async (): Promise<void> => {
    for await (const update of run.progress.read(exchange.signal)) {
      const aux = Buffer.from(CONTROL.statusResponse.encode(update)).toString('base64');
      await progress.writeAll({ id: 'moby.buildkit.trace', aux });
    }
  };
  run.isProgressClaimed = true;
  progress.open();
  const [result] = await Promise.allSettled([solving, isQuiet ? Promise.resolve() : sendTrace()]);
  if (result.status === 'rejected') {
    // Unlike a SwarmError, this is also reported for a cancelled build.
    throw toGrpcError(result.reason);
  }
  const imageId = result.value['containerimage.digest'];
  if (imageId !== undefined) {
    progress.write(isQuiet ? { stream: `${imageId}\n` } : { id: 'moby.image.id', aux: { ID: imageId } });
  }
}

/** Passes the request's body to another build, and responds when that build has ended. */
async function receiveUpload(
  { httpBuilds, uploads }: ActiveBuilds,
  exchange: Exchange,
  id: string,
): Promise<void> {
  const { signal } = await httpBuilds.find(id, exchange.signal);
  uploads.put(id, exchange.body);
  if (!signal.aborted) {
    await once(signal, 'abort');
  }
  uploads.remove(id, exchange.body);
  exchange.sendJson(200, {});
}

/** Handles `POST /build/cancel`. As in Docker, an unknown ID is not an error. */
export function cancelBuild({ httpBuilds }: ActiveBuilds, exchange: Exchange): void {
  const id = exchange.text('id');
  if (id === undefined) {
    throw new SwarmError('invalid_argument', 'build ID not provided');
  }
  httpBuilds.peek(id)?.abort();
  exchange.sendJson(200, {});
}

function solveRequestOf(exchange: Exchange, tags: readonly string[]): SolveRequest {
  const session = exchange.text('session') ?? '';
  const exporters = exportersOf(exchange, tags);
  const needsSession =
    exchange.text('remote') === CLIENT_SESSION || exporters.some(({ type }) => !IMAGE_TYPES.includes(type));
  if (needsSession && session === '') {
    throw new SwarmError(
      'invalid_argument',
      'session: remote=client-session and outputs to the client need a session; open one with POST /session',
    );
  }
  return {
    ...CONTROL.solveRequest.decode(new Uint8Array()),
    ref: randomUUID().replaceAll('-', ''),
    session,
    exporters,
    frontend: 'dockerfile.v0',
    // The docker CLI sends "." for the default Dockerfile.
    frontendAttrs: {
      filename: exchange.text('dockerfile')?.replace(/^\.$/, '') ?? '',
      target: exchange.text('target') ?? '',
    },
  };
}

function exportersOf(exchange: Exchange, tags: readonly string[]): readonly Exporter[] {
  const [{ type, attrs } = { type: 'moby', attrs: {} }, ...others] = parseBuildOutputs(
    exchange.text('outputs'),
  );
  if (others.length > 0) {
    throw new SwarmError('invalid_argument', 'multiple outputs not supported');
  }
  if (type === 'cacheonly') {
    return [];
  }
  const isTagged = IMAGE_TYPES.includes(type) && tags.length > 0;
  const exporter = { type, attrs: isTagged ? { ...attrs, name: tags.join(',') } : attrs };
  checkExporter(exporter);
  return [exporter];
}
