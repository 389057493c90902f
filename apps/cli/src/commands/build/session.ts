import { randomUUID } from 'node:crypto';
import { createWriteStream, mkdirSync, readFileSync } from 'node:fs';
import { connect } from 'node:net';
import type { Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';

import {
  CONTROL,
  GRPC,
  GrpcError,
  SESSION,
  SESSION_ID_HEADER,
  unaryMethod,
  openTunnel,
  serveGrpc,
  type GrpcMethod,
  type GrpcServer,
} from '@skep/buildkit';
import { spawn, waitForExit } from '@skep/io/process';
import { SwarmError } from '@skep/kernel';

import type { Connection } from '../../connection/connection.ts';
import { isRemoteSource, type BuildOutput, type SecretSource } from '../../flags/build.ts';
import { packDirectory } from './context.ts';

/** The client resources that the builder can request during a build. */
export interface SessionResources {
  readonly secrets: ReadonlyMap<string, SecretSource>;
  /** ssh-agent socket paths by ID. */
  readonly agents: ReadonlyMap<string, string>;
  /** Named contexts: directories, which are archived on request, and remote sources. */
  readonly contexts: ReadonlyMap<string, string>;
  readonly output: BuildOutput | undefined;
}

export interface BuildSession extends GrpcServer {
  readonly id: string;
}

/**
 * Opens a BuildKit session: a separate connection on which the CLI serves secrets, SSH agents and files to the builder.
 * Returns undefined if there is nothing to serve.
 */
export async function openBuildSession(
  connection: Connection,
  resources: SessionResources,
): Promise<BuildSession | undefined> {
  const { secrets, agents, contexts, output } = resources;
  if (secrets.size + agents.size + contexts.size === 0 && output === undefined) {
    return undefined;
  }
  const id = randomUUID();
  const socket = await connection.engineUpgrade('/session', { [SESSION_ID_HEADER]: id });
  return { id, ...serveGrpc(socket, sessionMethods(resources)) };
}

/** Returns the gRPC handlers of a BuildKit client, by method path. */
export function sessionMethods(resources: SessionResources): ReadonlyMap<string, GrpcMethod> {
  const agentOf = (id: string): string => {
    const socket = resources.agents.get(id === '' ? 'default' : id);
    if (socket === undefined) {
      throw new GrpcError(GRPC.notFound, `no SSH agent was provided for ${id}; use --ssh`);
    }
    return socket;
  };
  return new Map<string, GrpcMethod>([
    [
      '/moby.buildkit.secrets.v1.Secrets/GetSecret',
      unaryMethod(SESSION.idRequest, SESSION.secret, ({ id }) => {
        const source = resources.secrets.get(id);
        if (source === undefined) {
          throw new GrpcError(GRPC.notFound, `secret ${id} was not provided; use --secret`);
        }
        return { data: 'text' in source ? Buffer.from(source.text) : readFileSync(source.path) };
      }),
    ],
    [
      '/moby.sshforward.v1.SSH/CheckAgent',
      unaryMethod(SESSION.idRequest, CONTROL.empty, ({ id }) => {
        agentOf(id);
        return {};
      }),
    ],
    [
      '/moby.sshforward.v1.SSH/ForwardAgent',
      async (call) => {
        const agent = connect(agentOf(call.metadata['buildkit.ssh.id']?.[0] ?? ''));
        const tunnel = openTunnel(call);
        await Promise.all([pipeline(tunnel, agent), pipeline(agent, tunnel)]);
      },
    ],
    [
      '/moby.upload.v1.Upload/Pull',
      async (call) => {
        const name = (call.metadata['urlpath']?.[0] ?? '').slice(1);
        const directory = resources.contexts.get(decodeURIComponent(name));
        if (directory === undefined || isRemoteSource(directory)) {
          throw new GrpcError(GRPC.notFound, `build context ${name} not found`);
        }
        for await (const data of packDirectory(directory) as AsyncIterable<Buffer>) {
          await call.send(CONTROL.bytes.encode({ data }));
        }
      },
    ],
    [
      '/moby.filesync.v1.FileSend/DiffCopy',
      async (call) => {
        if (resources.output === undefined) {
          throw new GrpcError(GRPC.notFound, 'no output was requested');
        }
        const { target, ended } = openOutput(resources.output);
        await pipeline(openTunnel(call), target);
        await ended;
      },
    ],
  ]);
}

/** Opens the destination of the exported tar: a file, stdout, or a directory to extract into. */
function openOutput(output: BuildOutput): { readonly target: Writable; readonly ended: Promise<void> } {
  if (output.kind === 'tar') {
    const target = output.path === '-' ? process.stdout : createWriteStream(output.path);
    return { target, ended: Promise.resolve() };
  }
  mkdirSync(output.path, { recursive: true });
  const tar = spawn('tar', ['--extract', '--file=-', `--directory=${output.path}`], {
    stdio: ['pipe', 'inherit', 'inherit'],
  });
  const ended = waitForExit(tar).then(({ exitCode }) => {
    if (exitCode !== 0) {
      throw new SwarmError('failed_precondition', `cannot extract the build output to ${output.path}`);
    }
  });
  return { target: tar.stdin, ended };
}
