import { statfs } from 'node:fs/promises';

import {
  CONTROL,
  GRPC,
  GrpcError,
  SESSION_ID_HEADER,
  unaryMethod,
  serverStreamingMethod,
  openTunnel,
  type GrpcCall,
  type GrpcMethod,
} from '@skep/buildkit';
import { SwarmError, isSwarmError } from '@skep/kernel';

import type { DockerApiContext } from '../context.ts';
import type { ActiveBuilds } from './active-builds.ts';
import { toGrpcError } from './build-failure.ts';
import type { BuildOutcome } from './build-history.ts';
import { BuildRun } from './build-run.ts';
import { cacheFilter, pruneOptions, toUsageRecord } from './cache-usage.ts';
import { ClientSession, SHARED_KEY_HEADER } from './client-session.ts';
import { solveFrontend } from './frontend-service.ts';
import { historyMethods, recordedError } from './history-service.ts';
import { exportImage, exportersOf, hasImageExporter } from './image-exports.ts';
import { checkSolveRequest, solveWarnings } from './solve-checks.ts';

/** Worker label with the address that clients substitute for `host-gateway` in `--add-host`. */
const HOST_GATEWAY = 'org.mobyproject.buildkit.worker.moby.host-gateway-ip';
/** How long a finished build stays registered, for a Status call that arrives late. */
const FINISHED_RUN_TTL_MS = 10_000;

/** Implements `moby.buildkit.v1.Control`. Images that no exporter keeps are added to `temporaryImages`. */
export function controlMethods(
  context: DockerApiContext,
  builds: ActiveBuilds,
  temporaryImages: Set<string>,
): readonly (readonly [string, GrpcMethod])[] {
  const { engine, versions } = context;
  const methods: Readonly<Record<string, GrpcMethod>> = {
    ListWorkers: unaryMethod(CONTROL.empty, CONTROL.workers, async () => {
      const { engineId, architecture } = await engine.info();
      return {
        workers: [
          {
            id: engineId,
            labels: { [HOST_GATEWAY]: bridgeAddress(context) },
            platforms: [{ architecture, os: 'linux', variant: '' }],
          },
        ],
      };
    }),
    Info: unaryMethod(CONTROL.empty, CONTROL.info, () => ({
      buildkit: { package: 'skep', version: `v${versions.product}`, revision: versions.gitCommit ?? '' },
    })),
    Solve: unaryMethod(CONTROL.solveRequest, CONTROL.solveResponse, async (request, { signal }) => ({
      exporterResponse: await solve(context, builds, { run: new BuildRun(request), signal, temporaryImages }),
    })),
    Status: serverStreamingMethod(CONTROL.statusRequest, ({ ref }, call) => sendProgress(builds, ref, call)),
    ...historyMethods(builds.history),
    Session: (call) => tunnelSession(builds, call),
    DiskUsage: unaryMethod(CONTROL.usageFilter, CONTROL.usage, async ({ filter, ageLimit }) => {
      const matches = cacheFilter(filter, ageLimit, Date.now());
      return { records: (await engine.builds.cache()).filter(matches).map(toUsageRecord) };
    }),
    Prune: serverStreamingMethod(CONTROL.pruneRequest, async (request, { send }) => {
      const before = new Map((await engine.builds.cache()).map((record) => [record.id, record]));
      const { bavail, bsize } = await statfs((await engine.info()).dataRoot);
      const cacheBytes = [...before.values()].reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
      const disk = { cacheBytes, freeBytes: bavail * bsize };
      const { ids } = await engine.builds.pruneCache(pruneOptions(request, Date.now(), disk));
      for (const id of ids) {
        const record = before.get(id);
        if (record !== undefined) {
          await send(CONTROL.usageRecord.encode(toUsageRecord(record)));
        }
      }
    }),
  };
  return Object.entries(methods).map(([name, method]) => [
    `/moby.buildkit.v1.Control/${name}`,
    async (call) => {
      try {
        await method(call);
      } catch (error) {
        throw toGrpcError(error);
      }
    },
  ]);
}

/** Handles Control.Solve. If the request names no frontend, the client drives the build through the gateway API. */
export async function solve(
  context: DockerApiContext,
  builds: ActiveBuilds,
  options: { readonly run: BuildRun; readonly signal: AbortSignal; readonly temporaryImages: Set<string> },
): Promise<Record<string, string>> {
  const { run, signal, temporaryImages } = options;
  const { request } = run;
  if (request.ref === '') {
    throw new GrpcError(GRPC.invalidArgument, 'the build has no ref');
  }
  const cancel = (): void => {
    run.end(new SwarmError('cancelled', 'the build was cancelled'));
  };
  signal.addEventListener('abort', cancel, { once: true });
  builds.runs.put(run.ref, run);
  let isExported = false;
  let recordOutcome: ((outcome: BuildOutcome) => void) | undefined;
  try {
    // The run is registered first. Otherwise the other calls of a rejected build would wait for it until they time out.
    checkSolveRequest(request);
    const exporters = exportersOf(request);
    if (!request.internal) {
      const { ref, frontend, frontendAttrs } = request;
      recordOutcome = await builds.history.begin(
        { ref, frontend, frontendAttrs, exporters: request.exporters },
        run.log,
      );
    }
    for (const message of solveWarnings(request)) {
      const step = run.progress.begin('[internal] check build options');
      step.warn(message);
      step.end();
    }
    if (request.frontend !== '') {
      const { frontend, frontendAttrs: options, frontendInputs: inputs } = request;
      const solved = { definition: null, frontend, options, inputs };
      const result = await solveFrontend(context, builds, { run, request: solved, signal: run.signal });
      if (typeof result === 'object') {
        throw new SwarmError(
          'unimplemented',
          'requestid needs the gateway API: use docker buildx build --call',
        );
      }
      run.succeed(result);
    }
    const imageId = await run.result();
    const session = (): Promise<ClientSession> => builds.sessions.find(run.sessionId, run.signal);
    const response =
      imageId === undefined
        ? {}
        : await exportImage({ engine: context.engine, run, imageId, exporters, session });
    isExported = hasImageExporter(exporters);
    recordOutcome?.({ exporterResponse: response });
    return response;
  } catch (error) {
    run.end(error);
    recordOutcome?.({ error: recordedError(error) });
    throw error;
  } finally {
    if (!isExported) {
      run.newImages.forEach((imageId) => temporaryImages.add(imageId));
    }
    signal.removeEventListener('abort', cancel);
    run.end(new SwarmError('cancelled', 'the build has finished'));
    setTimeout(() => builds.runs.remove(run.ref, run), FINISHED_RUN_TTL_MS).unref();
  }
}

async function sendProgress(
  { runs, history }: ActiveBuilds,
  ref: string,
  { send, signal }: GrpcCall,
): Promise<void> {
  const run = (await history.has(ref)) ? runs.peek(ref) : await runs.find(ref, signal);
  if (run === undefined || run.isProgressClaimed) {
    for await (const message of history.logs(ref, signal)) {
      await send(message);
    }
    return;
  }
  run.isProgressClaimed = true;
  for await (const update of run.progress.read(signal)) {
    await send(CONTROL.statusResponse.encode(update));
  }
}

/** Handles Control.Session, which tunnels a reverse HTTP/2 connection: on it, the daemon calls the client. */
async function tunnelSession(builds: ActiveBuilds, call: GrpcCall): Promise<void> {
  const id = call.metadata[SESSION_ID_HEADER]?.[0] ?? '';
  if (id === '') {
    throw new GrpcError(GRPC.invalidArgument, 'the session has no id');
  }
  await builds.holdSession(new ClientSession(id, openTunnel(call), call.metadata[SHARED_KEY_HEADER]?.[0]));
}

function bridgeAddress({ networks }: DockerApiContext): string {
  try {
    return networks.inspectNetwork('bridge').ipam[0]?.gateway?.replace(/\/.*$/, '') ?? '';
  } catch (error) {
    if (isSwarmError(error, 'not_found')) {
      return '';
    }
    throw error;
  }
}
