import type { Readable } from 'node:stream';

import {
  DockerExecCreate,
  DockerExecStart,
  encodeFrame,
  isAtLeast,
  parseBody,
  type ApiVersion,
} from '@skep/docker-api';
import { SwarmError, defined, errorMessage } from '@skep/kernel';

import type { ExecConfig, ExecDetails, StartedExec } from '../../engine/api/exec-api.ts';
import type { DockerApiContext } from '../context.ts';
import { parseDetachKeys } from '../http/detach-keys.ts';
import type { Exchange } from '../http/exchange.ts';
import { pipeStreams } from '../http/hijack.ts';
import { route, type Route } from '../http/router.ts';
import { writeAll } from '../http/streams.ts';
import { streamType } from './container-streams.ts';
import { sizeParameters } from './containers.ts';

export function execRoutes(context: DockerApiContext): Route[] {
  const { execs } = context.engine;
  return [
    route('POST /containers/{name}/exec', (exchange) => create(context, exchange)),
    route('POST /exec/{id}/start', (exchange) => start(context, exchange), { hijacks: true }),
    route('POST /exec/{id}/resize', async (exchange) => {
      const { rows, columns } = sizeParameters(exchange);
      await execs.resize(exchange.param('id'), rows, columns);
      exchange.sendEmpty(200);
    }),
    route('GET /exec/{id}/json', (exchange) => {
      exchange.sendJson(200, execToDocker(execs.inspect(exchange.param('id')), exchange.version));
    }),
  ];
}

/** Before API 1.48, Docker reported 126 for every start failure, including a missing executable. */
function exitCodeOf(exec: ExecDetails, version: ApiVersion): number | null {
  return exec.hasFailedToStart === true && !isAtLeast(version, 48) ? 126 : (exec.exitCode ?? null);
}

function encodeDetachKeys(keys: string | undefined): string {
  return keys === undefined ? '' : Buffer.from(parseDetachKeys(keys)).toString('base64');
}

/** Discards the output that the client did not attach to. */
function attachedOnly(started: StartedExec, { attachStdout, attachStderr }: ExecConfig): StartedExec {
  const select = (stream: Readable, isAttached = false): Readable =>
    isAttached ? stream : stream.filter(() => false);
  return {
    stdin: started.stdin,
    stdout: select(started.stdout, attachStdout),
    stderr: started.stderr && select(started.stderr, attachStderr),
    exitCode: started.exitCode,
    detach: () => started.detach(),
  };
}

function execToDocker(exec: ExecDetails, version: ApiVersion): Readonly<Record<string, unknown>> {
  const [entrypoint = '', ...args] = exec.config.cmd;
  return {
    ID: exec.id,
    Running: exec.isRunning,
    ExitCode: exitCodeOf(exec, version),
    ProcessConfig: defined({
      tty: exec.config.tty ?? false,
      entrypoint,
      arguments: args,
      privileged: exec.config.privileged ?? false,
      user: exec.config.user,
    }),
    OpenStdin: exec.config.attachStdin ?? false,
    OpenStderr: exec.config.attachStderr ?? false,
    OpenStdout: exec.config.attachStdout ?? false,
    CanRemove: !exec.isRunning && exec.exitCode !== undefined,
    ContainerID: exec.containerId,
    DetachKeys: encodeDetachKeys(exec.config.detachKeys),
    Pid: exec.pid,
  };
}

async function create({ engine }: DockerApiContext, exchange: Exchange): Promise<void> {
  const body = parseBody(DockerExecCreate, await exchange.requiredJson());
  if (body.Cmd === undefined || body.Cmd.length === 0) {
    throw new SwarmError('invalid_argument', 'No exec command specified');
  }
  if (body.DetachKeys !== undefined && body.DetachKeys !== '') {
    parseDetachKeys(body.DetachKeys);
  }
  const id = await engine.execs.create(
    exchange.param('name'),
    defined({
      cmd: body.Cmd,
      env: body.Env,
      ...(body.User ? { user: body.User } : {}),
      ...(body.WorkingDir ? { workingDir: body.WorkingDir } : {}),
      tty: body.Tty ?? false,
      attachStdin: body.AttachStdin ?? false,
      attachStdout: body.AttachStdout ?? false,
      attachStderr: body.AttachStderr ?? false,
      privileged: body.Privileged ?? false,
      ...(body.DetachKeys ? { detachKeys: body.DetachKeys } : {}),
    }),
  );
  if (body.Tty === true && body.ConsoleSize !== undefined) {
    await engine.execs.resize(id, ...body.ConsoleSize);
  }
  exchange.sendJson(201, { Id: id });
}

async function start({ engine }: DockerApiContext, exchange: Exchange): Promise<void> {
  const id = exchange.param('id');
  const body = parseBody(DockerExecStart, (await exchange.json()) ?? {});
  const { config } = engine.execs.inspect(id);
  if (body.Detach === true) {
    await engine.execs.startDetached(id);
    exchange.sendEmpty(200);
    return;
  }
  const hasTerminal = config.tty === true;
  const size = hasTerminal && isAtLeast(exchange.version, 42) ? body.ConsoleSize : undefined;
  // Clients parse the stream according to `Tty` in this request, regardless of how the exec was created.
  const isFramed = body.Tty !== true;
  // Clients drop the body of an error response here, so errors are reported in the stream, as in Docker.
  const socket = exchange.hijack(streamType(exchange.version, !isFramed));
  let started;
  try {
    started = await engine.execs.start(id, size === undefined ? {} : { rows: size[0], columns: size[1] });
  } catch (error) {
    const text = Buffer.from(`${errorMessage(error)}\r\n`);
    await writeAll(socket, isFramed ? encodeFrame('stdout', text) : text);
    socket.end();
    return;
  }
  const detachKeys =
    config.attachStdin === true && hasTerminal ? parseDetachKeys(config.detachKeys) : undefined;
  const { exitCode } = started;
  const { isDetached } = await pipeStreams(socket, attachedOnly(started, config), {
    hasTerminal,
    isFramed,
    detachKeys,
    beforeEnd: () => exitCode,
  });
  if (isDetached) {
    engine.execs.noteDetach(id);
  }
}
