import { sendDatagram } from './notify-socket.ts';

type Environment = Readonly<Record<string, string | undefined>>;

/** A newline in a status would start another sd_notify assignment. */
const oneLine = (text: string): string => text.replace(/\s*\n\s*/g, ' ');

/** Reports readiness, status and watchdog keep-alives to systemd (sd_notify(3)). Does nothing without systemd. */
export class SystemdNotifier {
  readonly #send: ((text: string) => void) | undefined;
  #status = '';
  /** The watchdog timeout, or undefined if the watchdog is disabled. */
  readonly watchdogMs: number | undefined;

  constructor(send?: (text: string) => void, watchdogMs?: number) {
    this.#send = send;
    this.watchdogMs = watchdogMs;
  }

  static of(environment: Environment, pid: number): SystemdNotifier {
    const socket = environment['NOTIFY_SOCKET'] ?? '';
    if (socket === '') {
      return new SystemdNotifier();
    }
    return new SystemdNotifier((text) => sendDatagram(socket, text), watchdogOf(environment, pid));
  }

  get isEnabled(): boolean {
    return this.#send !== undefined;
  }

  ready(): void {
    this.#send?.('READY=1');
  }

  /** The line that `systemctl status` shows. */
  status(text: string): void {
    if (text !== this.#status) {
      this.#status = text;
      this.#send?.(`STATUS=${oneLine(text)}`);
    }
  }

  stopping(): void {
    this.#send?.('STOPPING=1');
  }

  /** Extends the timeout of the start or stop in progress. */
  extendTimeout(ms: number): void {
    this.#send?.(`EXTEND_TIMEOUT_USEC=${String(ms * 1000)}`);
  }

  alive(): void {
    this.#send?.('WATCHDOG=1');
  }
}

function watchdogOf(environment: Environment, pid: number): number | undefined {
  const us = Number(environment['WATCHDOG_USEC'] ?? 0);
  const owner = environment['WATCHDOG_PID'] ?? '';
  return us > 0 && (owner === '' || owner === String(pid)) ? us / 1000 : undefined;
}

/** Whether this process is the main process of a systemd service, and not a child of one. */
export function isMainProcess(environment: Environment, pid: number): boolean {
  return ['SYSTEMD_EXEC_PID', 'WATCHDOG_PID', 'LISTEN_PID'].some((name) => environment[name] === String(pid));
}
