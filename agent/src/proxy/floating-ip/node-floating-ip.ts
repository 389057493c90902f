import { mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import type { Logger } from 'pino';
import { z } from 'zod';

import { removeTreeSync } from '@skep/io/fs';
import { errorMessage, isDeepEqual, tryParseJson, type Timers } from '@skep/kernel';
import type { MemberState } from '@skep/model/floating-ip';
import { WireFloatingIp } from '@skep/wire';

import { chainsDroppingVrrp } from '../../network/firewall/vrrp-filter.ts';
import { isLocalAddress } from '../../network/kernel/local-address.ts';
import { CoalescingRunner } from '../../process/coalescing-runner.ts';
import { readFileOrEmpty } from '../../process/optional-files.ts';
import { findDaemon } from '../daemon-process.ts';
import { rotateLog } from '../proxy-logs.ts';
import { addToLoopback, interfaceOf, removeFromHost } from './host-address.ts';
import { EXITED, KeepalivedProcess } from './keepalived-process.ts';
import { MemberReporter, type SendReport } from './member-reporter.ts';

const CHECK_INTERVAL_MS = 1000;
const CHECKS_PER_RETRY = 5;
const CHECKS_PER_INSPECTION = 30;
/** A keepalived that exits within this many checks of its start has failed. */
const CHECKS_UNTIL_STABLE = 10;
const LOG_BYTES_MAX = 1024 * 1024;
const RECORD_FILE = 'membership.json';

/** This node's part in the floating IP. */
const Membership = z.object({
  floatingIp: z.object(WireFloatingIp.shape),
  httpPort: z.int(),
  /** False while the node is drained, or its proxy lacks a port. */
  isEligible: z.boolean(),
});
export type Membership = z.infer<typeof Membership>;

export interface NodeFloatingIpOptions {
  readonly runDir: string;
  readonly logDir: string;
  /** Moves a new process out of swarmd's service, so that it outlives it. */
  readonly adopt: (pid: number) => void;
  readonly send: SendReport;
  readonly conditions: { set(kind: string, params: Readonly<Record<string, string>> | undefined): void };
  readonly timers: Timers;
  readonly log: Logger;
  readonly findKeepalived?: () => string | undefined;
}

/**
 * Runs keepalived for the floating IP, or puts an address that a provider routes on the loopback interface. Until the
 * first {@link follow}, it keeps up what the previous swarmd has set up. It does nothing while the node is not a member.
 */
export class NodeFloatingIp {
  readonly #options: NodeFloatingIpOptions;
  readonly #logFile: string;
  readonly #keepalived: KeepalivedProcess;
  readonly #reporter: MemberReporter;
  readonly #runner = new CoalescingRunner(() => this.#pass(), 'the floating IP is shutting down');
  #wanted: Membership | undefined;
  /** What may be set up on the host. It is recorded before any change, so that the next swarmd can undo it. */
  #recorded: Membership | undefined;
  #isFollowing = false;
  #hasProblem = false;
  #checksSinceStart = Infinity;
  #cancelCheck: (() => void) | undefined;

  constructor(options: NodeFloatingIpOptions) {
    this.#options = options;
    this.#logFile = join(options.logDir, 'floating-ip.log');
    this.#keepalived = new KeepalivedProcess(options.runDir, this.#logFile);
    this.#reporter = new MemberReporter(options.send, options.log);
    const record = tryParseJson(readFileOrEmpty(join(options.runDir, RECORD_FILE)));
    this.#wanted = this.#recorded = Membership.safeParse(record).data;
    this.#scheduleCheck(0);
  }

  /** Resolves when the host is set up, or has released the address. Never rejects. */
  async follow(membership: Membership | undefined): Promise<void> {
    // The first call also applies the configuration of this version.
    if (!this.#isFollowing || !isDeepEqual(membership, this.#wanted)) {
      this.#isFollowing = true;
      this.#wanted = membership;
      await this.#run();
      this.#scheduleCheck(0);
    }
  }

  /** Stops following. With `isHostShutdown`, it first hands the address over. Otherwise keepalived keeps running. */
  async close({ isHostShutdown = false } = {}): Promise<void> {
    await this.#runner.close();
    this.#cancelCheck?.();
    if (isHostShutdown && this.#recorded !== undefined) {
      const membership = { ...this.#recorded, isEligible: false };
      await this.#reconcile(membership);
      await this.#reporter.report(membership.floatingIp, 'unhealthy');
    }
  }

  #run(): Promise<void> {
    return this.#runner.run().catch(() => undefined);
  }

  #scheduleCheck(count: number): void {
    if (this.#cancelCheck !== undefined || this.#recorded === undefined || this.#runner.isClosed) {
      return;
    }
    this.#cancelCheck = this.#options.timers.after(CHECK_INTERVAL_MS, () => {
      void this.#check(count)
        .catch((error: unknown) => {
          this.#options.log.warn({ err: errorMessage(error) }, 'failed to check the floating IP');
        })
        .finally(() => {
          this.#cancelCheck = undefined;
          this.#scheduleCheck(count + 1);
        });
    });
  }

  async #check(count: number): Promise<void> {
    this.#checksSinceStart += 1;
    if (this.#hasProblem ? count % CHECKS_PER_RETRY === 0 : !this.#isSetUp()) {
      await this.#run();
    }
    const isProxyHealthy = this.#wanted && (await this.#reporter.checkProxy(this.#wanted.httpPort));
    if (this.#wanted !== undefined && isProxyHealthy !== undefined && !this.#runner.isClosed) {
      void this.#reporter.report(this.#wanted.floatingIp, this.#stateOf(this.#wanted, isProxyHealthy));
    }
    if (count % CHECKS_PER_INSPECTION === 0 && this.#hasPeers()) {
      await rotateLog(this.#logFile, LOG_BYTES_MAX);
      const [chain] = await chainsDroppingVrrp();
      const isBlocked = chain !== undefined && this.#hasPeers();
      this.#options.conditions.set('floatingIpBlocked', isBlocked ? { chain } : undefined);
    }
  }

  #hasPeers(): boolean {
    return (this.#wanted?.floatingIp.vrrp?.peers.length ?? 0) > 1;
  }

  #isSetUp(): boolean {
    if (this.#wanted === undefined) {
      return this.#recorded === undefined;
    }
    const { floatingIp, isEligible } = this.#wanted;
    return floatingIp.vrrp === undefined
      ? isLocalAddress(floatingIp.address)
      : isEligible === (this.#keepalived.pid !== undefined);
  }

  #stateOf({ floatingIp, isEligible }: Membership, isProxyHealthy: boolean): MemberState {
    if (floatingIp.vrrp !== undefined && isLocalAddress(floatingIp.address)) {
      return 'holding';
    }
    return isEligible && isProxyHealthy && !this.#hasProblem ? 'standby' : 'unhealthy';
  }

  async #pass(): Promise<void> {
    const { conditions, log } = this.#options;
    let problem: Problem | undefined;
    try {
      problem = await this.#reconcile(this.#wanted);
    } catch (error) {
      problem = { kind: 'floatingIpFailed', params: { error: errorMessage(error).slice(0, 1000) } };
    }
    if (problem !== undefined && !this.#hasProblem) {
      log.error({ ...problem.params, condition: problem.kind }, 'this node cannot hold the floating IP');
    }
    this.#hasProblem = problem !== undefined;
    for (const kind of PROBLEM_KINDS) {
      conditions.set(kind, problem?.kind === kind ? problem.params : undefined);
    }
    if (!this.#hasPeers()) {
      conditions.set('floatingIpBlocked', undefined);
    }
  }

  async #reconcile(wanted: Membership | undefined): Promise<Problem | undefined> {
    const before = this.#recorded?.floatingIp;
    const isReplaced =
      before?.address !== wanted?.floatingIp.address ||
      before?.vrrp?.source !== wanted?.floatingIp.vrrp?.source;
    if (before !== undefined && isReplaced) {
      await this.#release(before.address);
    }
    this.#record(wanted);
    return wanted && this.#setUp(wanted);
  }

  async #setUp(wanted: Membership): Promise<Problem | undefined> {
    const { address, vrrp } = wanted.floatingIp;
    if (vrrp === undefined) {
      if (!isLocalAddress(address)) {
        await addToLoopback(address);
      }
      return undefined;
    }
    if (!wanted.isEligible) {
      await this.#release(address);
      return undefined;
    }
    const iface = await interfaceOf(vrrp.source);
    if (iface === undefined) {
      await this.#release(address);
      throw new Error(`no interface has the address ${vrrp.source}`);
    }
    this.#keepalived.configure({ ...vrrp, address, iface, httpPort: wanted.httpPort });
    return this.#keepalived.pid === undefined ? this.#start(address) : undefined;
  }

  async #start(address: string): Promise<Problem | undefined> {
    const { findKeepalived = () => findDaemon('keepalived'), adopt, log } = this.#options;
    // A process that was killed has left the address behind, and another node has taken it.
    await removeFromHost(address);
    const program = findKeepalived();
    if (program === undefined) {
      return { kind: 'keepalivedMissing', params: {} };
    }
    const isCrashLoop = this.#checksSinceStart < CHECKS_UNTIL_STABLE;
    this.#checksSinceStart = 0;
    await this.#keepalived.start(program, adopt);
    if (isCrashLoop) {
      throw new Error(EXITED);
    }
    log.info({ pid: this.#keepalived.pid, address }, 'keepalived started');
    return undefined;
  }

  async #release(address: string): Promise<void> {
    this.#checksSinceStart = Infinity;
    await this.#keepalived.stop();
    await removeFromHost(address);
  }

  #record(membership: Membership | undefined): void {
    const { runDir } = this.#options;
    const path = join(runDir, RECORD_FILE);
    if (membership === undefined) {
      removeTreeSync(runDir);
    } else {
      mkdirSync(runDir, { recursive: true, mode: 0o700 });
      writeFileSync(`${path}.new`, JSON.stringify(membership));
      renameSync(`${path}.new`, path);
    }
    this.#recorded = membership;
  }
}

const PROBLEM_KINDS = ['keepalivedMissing', 'floatingIpFailed'] as const;

interface Problem {
  readonly kind: (typeof PROBLEM_KINDS)[number];
  readonly params: Readonly<Record<string, string>>;
}
