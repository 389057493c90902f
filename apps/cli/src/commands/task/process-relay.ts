import type { WebSocket } from 'ws';

import { ExecServerFrame, type ExecClientFrame, type RunStartFrame } from '@skep/contract';
import { SwarmError } from '@skep/kernel';

import { unreachable } from '../../connection/connection.ts';
import { controlOutputFlow } from '../../connection/output-flow.ts';
import { readFrame } from '../../connection/server-frames.ts';
import { socketRejection } from '../../connection/socket-rejection.ts';
import type { Target } from '../../connection/target.ts';
import { collect, type Command } from '../command.ts';

/** The flags that `swarm exec` and `swarm run` share. */
export interface ProcessOptions {
  readonly interactive?: boolean;
  readonly tty?: boolean;
  readonly user?: string;
  readonly workdir?: string;
  readonly env?: readonly string[];
}

export function addProcessOptions(command: Command): Command {
  return command
    .option('-i, --interactive', 'keep stdin open')
    .option('-t, --tty', 'allocate a pseudo-TTY')
    .option('-u, --user <name>', 'user name or UID, with an optional :group')
    .option('-w, --workdir <path>', 'working directory in the container')
    .option('-e, --env <name=value>', 'set an environment variable (repeatable)', collect);
}

interface Relay {
  readonly target: Target;
  /** The first frame. The terminal size is added to it. */
  readonly start: Extract<ExecClientFrame, { t: 'start' }> | RunStartFrame;
  readonly isInteractive: boolean;
  /** For a manager that acknowledges input: how many bytes may be unacknowledged. */
  readonly inputWindowBytes?: number;
  readonly onStarted?: (frame: Extract<ExecServerFrame, { t: 'started' }>) => void;
}

/** Managers ping every 15 seconds. */
const SILENCE_MS_MAX = 45_000;

const terminalSize = (): { cols: number; rows: number } => ({
  cols: Math.min(1000, process.stdout.columns || 80),
  rows: Math.min(1000, process.stdout.rows || 24),
});

/**
 * Connects this process's standard streams to a remote process, and returns its exit code.
 * @throws SwarmError with the code of the manager's error frame in `details.code`.
 */
export function relayProcess(socket: WebSocket, relay: Relay): Promise<number> {
  const acknowledge = controlOutputFlow(socket);
  const isTty = relay.start.tty === true;
  const send = (frame: ExecClientFrame | RunStartFrame): void => socket.send(JSON.stringify(frame));
  const onResize = (): void => send({ t: 'resize', ...terminalSize() });
  const isRaw = relay.isInteractive && isTty && process.stdin.isTTY;
  let onInputAck: ((bytes: number) => void) | undefined;
  return new Promise<number>((resolve, reject) => {
    const lost = (reason: string): void =>
      reject(new SwarmError('unavailable', `lost the connection to the task: ${reason}`));
    let isOpen = false;
    socket.on('open', () => {
      isOpen = true;
      send({ ...relay.start, ...(isTty ? terminalSize() : {}) });
      if (isTty) {
        process.stdout.on('resize', onResize);
      }
      if (isRaw) {
        process.stdin.setRawMode(true);
      }
      if (relay.isInteractive) {
        onInputAck = sendInput(socket, relay.inputWindowBytes ?? Infinity);
      } else {
        send({ t: 'eof' });
      }
    });
    socket.on('message', (data: Buffer, isBinary: boolean) => {
      if (isBinary) {
        writeOutput(data, isTty);
        acknowledge(data.length);
        return;
      }
      const frame = readFrame(ExecServerFrame, data, reject);
      if (frame?.t === 'started') {
        relay.onStarted?.(frame);
      } else if (frame?.t === 'ack') {
        onInputAck?.(frame.bytes);
      } else if (frame?.t === 'exit') {
        resolve(frame.code);
      } else if (frame?.t === 'err') {
        reject(new SwarmError('failed_precondition', frame.message, { details: { code: frame.code } }));
      }
    });
    socket.on('unexpected-response', (_request, response) => void socketRejection(response).then(reject));
    socket.on('error', (error) => (isOpen ? lost(error.message) : reject(unreachable(relay.target, error))));
    socket.on('close', (_code, reason) => lost(reason.toString() || 'the manager closed it'));
    onSilence(socket, () => lost(`the manager sent nothing for ${String(SILENCE_MS_MAX / 1000)}s`));
  }).finally(() => {
    socket.terminate();
    process.stdout.off('resize', onResize);
    if (isRaw) {
      process.stdin.setRawMode(false);
    }
    if (relay.isInteractive) {
      process.stdin.destroy();
    }
  });
}

/** Sends stdin with backpressure. Returns the handler for the manager's acknowledgements. */
function sendInput(socket: WebSocket, windowBytes: number): (bytes: number) => void {
  let unackedBytes = 0;
  let isSending = false;
  const resume = (): void => {
    if (!isSending && unackedBytes < windowBytes) {
      process.stdin.resume();
    }
  };
  process.stdin.on('data', (chunk: Buffer) => {
    process.stdin.pause();
    unackedBytes += chunk.length;
    isSending = true;
    socket.send(chunk, (error) => {
      isSending = error instanceof Error;
      resume();
    });
  });
  process.stdin.on('end', () => socket.send(JSON.stringify({ t: 'eof' } satisfies ExecClientFrame)));
  return (bytes) => {
    unackedBytes -= bytes;
    resume();
  };
}

/** Calls `then` when a socket that is being read receives nothing. It counts ticks, so a suspension is no silence. */
export function onSilence(socket: WebSocket, then: () => void): void {
  const tickMs = 5000;
  let silentMs = 0;
  const reset = (): void => {
    silentMs = 0;
  };
  const timer = setInterval(() => {
    silentMs = socket.isPaused ? 0 : silentMs + tickMs;
    if (silentMs >= SILENCE_MS_MAX) {
      then();
    }
  }, tickMs).unref();
  socket.on('ping', reset).on('message', reset);
  socket.on('close', () => clearInterval(timer));
}

function writeOutput(data: Buffer, isTty: boolean): void {
  if (isTty) {
    process.stdout.write(data);
  } else {
    (data[0] === 2 ? process.stderr : process.stdout).write(data.subarray(1));
  }
}
