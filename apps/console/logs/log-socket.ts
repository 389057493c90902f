import type { LogsClientFrame, LogsServerFrame } from '@skep/contract';
import { backoffMs } from '@skep/kernel/backoff';

const ACK_BYTES = 64 * 1024;
const RETRY = { baseMs: 1_000, maxMs: 8_000 };

/** Error codes that a retry cannot fix. */
const PERMANENT_CODES: ReadonlySet<string> = new Set([
  'invalid_argument',
  'not_found',
  'permission_denied',
  'unimplemented',
]);

export interface SocketHandler {
  /** Returns the request of a new connection. */
  readonly request: () => LogsClientFrame;
  readonly onFrame: (frame: LogsServerFrame) => void;
  /** Returns whether to reconnect. `isRefused`: the only response was an error that a retry would repeat. */
  readonly onClose: (isRefused: boolean) => boolean;
}

const endings = new Set<() => void>();

/** Treats all connections as lost. One to a host that has vanished would otherwise stay open until TCP gives up. */
export function dropLogSockets(): void {
  endings.forEach((end) => end());
}

/** Sends a request on the log socket, and reconnects with backoff. Returns a function that closes the socket. */
export function openLogSocket(url: string, handler: SocketHandler): () => void {
  let socket: WebSocket | undefined;
  let timer: ReturnType<typeof setTimeout> | undefined;
  let failures = 0;
  const connect = () => {
    const current = new WebSocket(url);
    socket = current;
    let [unacked, hasLines, isRefused] = [0, false, false];
    const send = (frame: LogsClientFrame) => current.send(JSON.stringify(frame));
    current.onopen = () => send(handler.request());
    current.onmessage = ({ data }: MessageEvent<string>) => {
      if (socket !== current) {
        return;
      }
      const frame = JSON.parse(data) as LogsServerFrame;
      isRefused ||= frame.t === 'error' && PERMANENT_CODES.has(frame.code);
      hasLines ||= frame.t === 'l';
      unacked += frame.t === 'l' ? data.length : 0;
      if (unacked >= ACK_BYTES) {
        send({ t: 'ack', bytes: unacked });
        unacked = 0;
      }
      handler.onFrame(frame);
    };
    const end = () => {
      endings.delete(end);
      const isCurrent = socket === current;
      socket = isCurrent ? undefined : socket;
      current.close();
      if (isCurrent && handler.onClose(isRefused && !hasLines)) {
        failures = hasLines ? 0 : failures;
        timer = setTimeout(connect, backoffMs(failures, RETRY));
        failures += 1;
      }
    };
    endings.add(end);
    current.onclose = end;
  };
  connect();
  return () => {
    const current = socket;
    socket = undefined;
    clearTimeout(timer);
    current?.close();
  };
}
