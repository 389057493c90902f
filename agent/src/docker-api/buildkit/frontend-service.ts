import {
  CONTROL,
  FRONTEND,
  GRPC,
  GrpcError,
  unaryMethod,
  type Definition,
  type FrontendSolve,
  type GrpcCall,
  type GrpcMethod,
} from '@skep/buildkit';
import { SwarmError } from '@skep/kernel';

import type { DockerApiContext } from '../context.ts';
import type { ActiveBuilds } from './active-builds.ts';
import type { CallResult } from './build-calls.ts';
import { returnedError, toGrpcError } from './build-failure.ts';
import type { BuildRun } from './build-run.ts';
import { buildDockerfile } from './dockerfile-build.ts';
import { imageDefinition } from './image-definition.ts';
import { POLICY_LOOKUP_CAPABILITIES, isRemoteSource, remoteFileError } from './policy-lookup.ts';
import { checkSourcePolicies } from './solve-checks.ts';

const BUILD_ID = 'buildkit-controlapi-buildid';

/** Without `return`, clients treat their builds as cancelled. */
const FRONTEND_CAPABILITIES = [
  'solve.base',
  'return',
  'reference.output',
  'proto.refarray',
  'returnmap',
  'gateway.evaluate',
  'frontend.inputs',
  'frontend.caps',
  'statfile',
];
const LLB_CAPABILITIES = [
  'source.image',
  'exporter.multiple',
  'gc.freespacefilter',
  ...POLICY_LOOKUP_CAPABILITIES,
];

/** Implements the gateway API, `moby.buildkit.v1.frontend.LLBBridge`, through which a client drives a build. */
export function frontendMethods(
  context: DockerApiContext,
  builds: ActiveBuilds,
): readonly (readonly [string, GrpcMethod])[] {
  const runOf = ({ metadata, signal }: GrpcCall): Promise<BuildRun> =>
    builds.runs.find(metadata[BUILD_ID]?.[0] ?? '', signal);
  const toCapabilities = (ids: readonly string[]): { readonly id: string; readonly enabled: boolean }[] =>
    ids.map((id) => ({ id, enabled: true }));
  const methods: Readonly<Record<string, GrpcMethod>> = {
    Ping: unaryMethod(FRONTEND.solve, FRONTEND.pong, () => ({
      frontend: toCapabilities(FRONTEND_CAPABILITIES),
      steps: toCapabilities(LLB_CAPABILITIES),
    })),
    Solve: unaryMethod(FRONTEND.solve, FRONTEND.solveResponse, async (request, call) => {
      const run = await runOf(call);
      if (isRemoteSource(request)) {
        return { result: { ref: { id: 'remote-source', def: request.definition } } };
      }
      const signal = AbortSignal.any([run.signal, call.signal]);
      const solved = await solveFrontend(context, builds, { run, request, signal });
      return {
        result:
          typeof solved === 'string' ? await resultOf(context, run, solved) : { metadata: solved ?? {} },
      };
    }),
    Return: unaryMethod(FRONTEND.return, FRONTEND.solveResponse, async ({ result, error }, call) => {
      const run = await runOf(call);
      if (error === null) {
        const imageId = result?.ref?.id ?? '';
        run.succeed(run.images.has(imageId) ? imageId : undefined);
      } else {
        run.fail(returnedError(error));
      }
      return {};
    }),
    StatFile: unaryMethod(FRONTEND.statFile, CONTROL.empty, async ({ path }, call) => {
      const error = remoteFileError(path);
      if (error.code !== GRPC.notFound) {
        // bake ignores this response and would only report a missing definition.
        (await runOf(call)).fail(error);
      }
      throw error;
    }),
    Evaluate: unaryMethod(CONTROL.empty, FRONTEND.solveResponse, () => ({})),
  };
  return Object.entries(methods).map(([name, method]) => [
    `/moby.buildkit.v1.frontend.LLBBridge/${name}`,
    method,
  ]);
}

/** Returns the image id, the result of `--call`, or undefined for an empty request. @throws GrpcError */
export async function solveFrontend(
  { engine }: DockerApiContext,
  builds: ActiveBuilds,
  build: { readonly run: BuildRun; readonly request: FrontendSolve; readonly signal: AbortSignal },
): Promise<string | CallResult | undefined> {
  const { run, request, signal } = build;
  run.signal.throwIfAborted();
  checkSourcePolicies(request.sourcePolicies);
  if (request.frontend === '' && isEmpty(request.definition)) {
    return undefined;
  }
  if (request.frontend !== 'dockerfile.v0') {
    throw toGrpcError(
      new SwarmError(
        'unimplemented',
        request.frontend === 'gateway.v0'
          ? 'custom frontends (BUILDKIT_SYNTAX) are not supported: remove the build argument'
          : 'only Dockerfile builds are supported; a bake file must be local to the client',
      ),
    );
  }
  const session = run.sessionId === '' ? undefined : await builds.sessions.find(run.sessionId, signal);
  // Closing the session cancels the build.
  return buildDockerfile({
    engine,
    run,
    request,
    session,
    findSession: (id) => builds.sessions.find(id, signal),
    signal: AbortSignal.any([signal, session?.signal ?? signal]),
  });
}

function isEmpty(definition: Definition | null): boolean {
  return definition === null || definition.def.length === 0;
}

async function resultOf(
  { engine }: DockerApiContext,
  run: BuildRun,
  imageId: string,
): Promise<{
  readonly ref: { readonly id: string; readonly def: Definition };
  readonly metadata: Record<string, Uint8Array>;
}> {
  const { architecture, os, config, layers } = await engine.images.inspect(imageId);
  if (architecture === '') {
    throw new GrpcError(GRPC.internal, `image ${imageId} has no platform`);
  }
  run.images.add(imageId);
  // Clients pass this image config to targets that are based on this one.
  const imageConfig = {
    architecture,
    os,
    config: {
      Env: config.env,
      Cmd: config.cmd,
      Entrypoint: config.entrypoint,
      WorkingDir: config.workingDir,
      User: config.user,
      Labels: config.labels,
    },
    rootfs: { type: 'layers', diff_ids: layers },
  };
  return {
    ref: { id: imageId, def: imageDefinition(imageId, { architecture, os }) },
    metadata: { 'containerimage.config': Buffer.from(JSON.stringify(imageConfig)) },
  };
}
