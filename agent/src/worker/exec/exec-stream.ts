import type { Logger } from 'pino';

import { SwarmError, defined, errorMessage } from '@skep/kernel';
import type { StreamOpen } from '@skep/wire';

import type { ExecApi, StartedExec } from '../../engine/api/exec-api.ts';
import { pump, type OpenStream } from '../stream/open-stream.ts';

const SHELLS = ['bash', 'ash', 'sh'] as const;

/** Error code on which clients prompt for a command. */
export const NO_SHELL = 'no_shell';

type ExecRequest = Omit<Extract<StreamOpen, { kind: 'containerExec' }>, 'kind' | 'container'>;

interface ExecPorts {
  readonly execs: ExecApi;
  readonly log: Logger;
}

/** Runs a command in a container and connects its stdio to a stream. */
export async function serveExec(
  { execs, log }: ExecPorts,
  stream: OpenStream,
  { containerId, open }: { readonly containerId: string; readonly open: ExecRequest },
): Promise<void> {
  const { execId, started } = await startExec(execs, { containerId, open });
  forwardInput(stream, started.stdin, ({ rows, cols }) => {
    execs.resize(execId, rows, cols).catch((error: unknown) => {
      log.debug({ err: errorMessage(error) }, 'failed to resize a terminal');
    });
  });
  const detach = (): void => {
    started.detach();
    // A terminal has no end of input. Other commands survive a lost session, for example during a leader election.
    if (open.tty || stream.isCancelled) {
      execs.hangUp(execId).catch((error: unknown) => {
        log.debug({ execId, err: errorMessage(error) }, 'failed to stop an exec process');
      });
    }
  };
  if (stream.abort.signal.aborted) {
    detach();
  } else {
    stream.abort.signal.addEventListener('abort', detach);
  }
  await Promise.all([
    pump(stream, started.stdout, 'stdout'),
    ...(started.stderr === undefined ? [] : [pump(stream, started.stderr, 'stderr')]),
  ]);
  const exitCode = await started.exitCode;
  stream.post({ exitCode });
}

/** Starts an exec process. Without a command, runs the first shell that the container has. */
export async function startExec(
  execs: ExecApi,
  { containerId, open }: { readonly containerId: string; readonly open: ExecRequest },
): Promise<{ readonly execId: string; readonly started: StartedExec }> {
  const cmd = open.command.length > 0 ? open.command : [await findShell(execs, containerId)];
  const execId = await execs.create(
    containerId,
    defined({
      cmd,
      tty: open.tty,
      attachStdin: true,
      attachStdout: true,
      attachStderr: true,
      user: open.user,
      env: open.env,
      workingDir: open.workingDir,
    }),
  );
  const size =
    open.cols === undefined || open.rows === undefined ? {} : { rows: open.rows, columns: open.cols };
  return { execId, started: await execs.start(execId, { ...size, endsWithEngine: true }) };
}

/** Passes a stream's input, its end and its terminal size on to a process. */
export function forwardInput(
  stream: OpenStream,
  stdin: NodeJS.WritableStream | undefined,
  resize: (size: { readonly rows: number; readonly cols: number }) => void,
): void {
  stream.onInput = (part) => {
    if (part.data !== undefined && part.channel === 'stdin') {
      const bytes = part.data.byteLength;
      stdin?.write(part.data, () => {
        stream.consumed(bytes);
      });
    }
    if (part.end === true) {
      stdin?.end();
    }
    if (part.resize !== undefined) {
      resize(part.resize);
    }
  };
}

async function findShell(execs: ExecApi, containerId: string): Promise<string> {
  for (const shell of SHELLS) {
    const found = await execs
      .run(containerId, { cmd: [shell, '-c', 'exit 0'] }, { timeoutMs: 5_000 })
      .catch(() => undefined);
    if (found?.exitCode === 0) {
      return shell;
    }
  }
  throw new SwarmError('failed_precondition', 'this image has no shell: specify the command to run', {
    details: { reason: NO_SHELL },
  });
}
