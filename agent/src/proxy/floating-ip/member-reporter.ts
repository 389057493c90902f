import type { Logger } from 'pino';

import { sendRequest } from '@skep/io/http';
import { errorMessage } from '@skep/kernel';
import type { MemberState } from '@skep/model/floating-ip';
import type { WireFloatingIp } from '@skep/wire';

import { HEALTH_PATH } from '../plan/health-check.ts';

const PROBE_TIMEOUT_MS = 1000;
/** swarmd restarts a proxy that has exited in less time than this many checks take. */
const FAILURES_MAX = 3;
/** How many checks pass before the same report is repeated. */
const CHECKS_PER_REPEAT = 3;

export type SendReport = (report: { address: string; state: MemberState }) => Promise<unknown>;

/** Checks the node's proxy, and reports the node's state until the leader has stored it. */
export class MemberReporter {
  readonly #send: SendReport;
  readonly #log: Logger;
  /** Undefined until a check has succeeded, or enough have failed. */
  #isProxyHealthy: boolean | undefined;
  #failures = 0;
  #last: { readonly state: MemberState; skipped: number } | undefined;
  #isSending = false;

  constructor(send: SendReport, log: Logger) {
    this.#send = send;
    this.#log = log;
  }

  async checkProxy(port: number): Promise<boolean | undefined> {
    this.#failures = (await respondsHealthy(port)) ? 0 : this.#failures + 1;
    if (this.#failures === 0 || this.#failures >= FAILURES_MAX) {
      this.#isProxyHealthy = this.#failures === 0;
    }
    return this.#isProxyHealthy;
  }

  /** Called after each check. Never rejects. */
  async report({ address, reportedState }: WireFloatingIp, state: MemberState): Promise<void> {
    const isRepeat = this.#last?.state === state && ++this.#last.skipped < CHECKS_PER_REPEAT;
    if (state === reportedState || isRepeat || this.#isSending) {
      return;
    }
    this.#last = { state, skipped: 0 };
    this.#isSending = true;
    try {
      await this.#send({ address, state });
    } catch (error) {
      this.#log.debug({ err: errorMessage(error) }, 'failed to report the state of the floating IP');
    }
    this.#isSending = false;
  }
}

async function respondsHealthy(port: number): Promise<boolean> {
  const url = new URL(`http://127.0.0.1:${String(port)}${HEALTH_PATH}`);
  const response = await sendRequest(url, { signal: AbortSignal.timeout(PROBE_TIMEOUT_MS) }).catch(
    () => undefined,
  );
  return response?.resume().statusCode === 200;
}
