import { existsSync } from 'node:fs';
import { join } from 'node:path';

import type { Logger } from 'pino';

import { errorMessage, type Timers } from '@skep/kernel';
import type { LatencyHistogram, ProxyReport, RouteMetrics, WireProxy } from '@skep/wire';

import { CoalescingRunner } from '../process/coalescing-runner.ts';
import type { ServiceUser } from '../process/service-user.ts';
import { CertificateSwitch } from './certificate-switch.ts';
import { findDaemon } from './daemon-process.ts';
import { DeferredReload } from './deferred-reload.ts';
import { withFallbackCertificate } from './fallback-certificate.ts';
import type { NodeFloatingIp } from './floating-ip/node-floating-ip.ts';
import { HaproxyProcess } from './haproxy/haproxy-process.ts';
import { LatencyCollector } from './haproxy/latency-collector.ts';
import { deleteServers, disableRemovedServers, updateLive } from './haproxy/live-update.ts';
import { seekOutputToEnd } from './haproxy/log-position.ts';
import { LostServers } from './haproxy/lost-servers.ts';
import { PortSteering } from './haproxy/port-steering.ts';
import { CONFIG_FILE, ProxyFiles, type AppliedState } from './haproxy/proxy-files.ts';
import { endRevokedSessions } from './haproxy/revoked-sessions.ts';
import { BACKEND_STATS_COMMAND, parseRouteStats } from './haproxy/route-stats.ts';
import { RuntimeApi } from './haproxy/runtime-api.ts';
import { findListeners } from './listen-ports.ts';
import { RUNTIME_SOCKET } from './plan/haproxy-config.ts';
import { IncrementalPlan } from './plan/incremental-plan.ts';
import { revokedAccess } from './plan/project-access.ts';
import {
  addChange,
  isEmptyChange,
  noChange,
  type Listeners,
  type ProxyAssignment,
  type ProxyChange,
} from './plan/proxy-input.ts';
import { planProxy, wantsReload, type PlannedProxy, type ProxyPlan } from './plan/proxy-plan.ts';
import { rotateLog } from './proxy-logs.ts';
import { ProxyReports } from './proxy-reports.ts';

/** How often to check that HAProxy runs. Every few checks also retry what failed, and clean up. */
const CHECK_INTERVAL_MS = 1000;
const CHECKS_PER_RETRY = 5;
const ACCESS_LOG_BYTES_MAX = 50 * 1024 * 1024;
const ERROR_LOG_BYTES_MAX = 1024 * 1024;

export interface NodeProxyOptions {
  readonly runDir: string;
  readonly logDir: string;
  /** Returns the unprivileged user, and creates it if needed. */
  readonly user: () => ServiceUser;
  /** Moves a new process out of swarmd's service, so that it outlives it. */
  readonly adopt: (pid: number) => void;
  readonly conditions: { set(kind: string, params: Readonly<Record<string, string>> | undefined): void };
  /** It follows each assignment first, so the address leaves before the proxy stops. */
  readonly floatingIp?: Pick<NodeFloatingIp, 'follow'>;
  readonly timers: Timers;
  readonly log: Logger;
  /** Defaults to the real HAProxy in `runDir`. */
  readonly haproxy?: HaproxyPorts;
}

export interface HaproxyPorts {
  readonly files: ProxyFiles;
  readonly api: RuntimeApi;
  readonly process: HaproxyProcess;
  readonly findDaemon: typeof findDaemon;
  readonly findListeners: typeof findListeners;
}

/** Returns the latest assignment, or undefined if this node must not run the proxy. */
export type ProxySource = () => ProxyAssignment | undefined;

/**
 * Runs HAProxy on this node and keeps it in line with the assignments. Until the first {@link follow}, it only keeps
 * the proxy of the previous swarmd running, so that a node without managers keeps serving.
 */
export class NodeProxy {
  readonly #options: NodeProxyOptions;
  readonly #files: ProxyFiles;
  readonly #api: RuntimeApi;
  readonly #process: HaproxyProcess;
  readonly #host: Pick<HaproxyPorts, 'findDaemon' | 'findListeners'>;
  readonly #latency: LatencyCollector;
  readonly #lost: LostServers;
  readonly #reports: ProxyReports;
  readonly #logs: { readonly accessLog: string; readonly errorLog: string };
  readonly #runner = new CoalescingRunner(() => this.#pass(), 'the proxy is shutting down');
  readonly #steering = new PortSteering();
  readonly #deferredReload = new DeferredReload();
  readonly #certificateSwitch = new CertificateSwitch({ nowMs: () => Date.now() });
  #isReloadDue = false;
  #source: ProxySource | undefined;
  #caPem: () => Promise<string> = () => Promise.resolve('');
  #applied: AppliedState | undefined;
  /** The ports of the running process. Unlike {@link #applied}, they stay known after a failed change. */
  #held: Listeners | undefined;
  /** The last plan that was enforced on open connections. If closing revoked connections fails, the next pass retries. */
  #enforced: ProxyPlan | undefined;
  /** The plan of {@link #applied}, unless the next pass must plan everything. */
  #incremental: IncrementalPlan | undefined;
  #needsFullPass = true;
  #change = noChange();
  /** The files lack the latest incremental changes. The next check writes them. */
  #areFilesBehind = false;
  #areFilesDue = false;
  /** HAProxy has rejected an incremental change, so only a reload gives it a known state. */
  #isLiveStateUnknown = false;
  #hasProblem = false;
  #cancelCheck: (() => void) | undefined;

  constructor(options: NodeProxyOptions) {
    const { runDir, logDir, haproxy } = options;
    this.#options = options;
    this.#host = haproxy ?? { findDaemon, findListeners };
    this.#files = haproxy?.files ?? new ProxyFiles(runDir);
    this.#api = haproxy?.api ?? new RuntimeApi(join(runDir, RUNTIME_SOCKET));
    this.#lost = new LostServers(this.#api, options.timers);
    this.#reports = new ProxyReports({ ...options, api: this.#api, slots: () => this.#applied?.plan.slots });
    this.#logs = { accessLog: join(logDir, 'access.log'), errorLog: join(logDir, 'proxy.log') };
    this.#process = haproxy?.process ?? new HaproxyProcess({ directory: runDir, ...this.#logs }, this.#api);
    this.#latency = new LatencyCollector(this.#api, this.#process.pid !== undefined);
    const record = this.#files.readRecord();
    this.#applied = record.applied;
    this.#held = record.listeners;
    if (existsSync(join(runDir, CONFIG_FILE))) {
      this.#scheduleCheck(0);
    }
  }

  /** Applies the latest assignment. Calls that arrive during a change share the next one. Never rejects. */
  follow(source: ProxySource, caPem: () => Promise<string>): Promise<void> {
    this.#source = source;
    this.#caPem = caPem;
    this.#deferredReload.noteChange();
    return this.#runFullPass();
  }

  /** Like {@link follow}, if only these objects have changed. It does not examine the other routes. */
  followChange(change: ProxyChange): Promise<void> {
    addChange(this.#change, change);
    this.#deferredReload.noteChange();
    return this.#run();
  }

  /** Stops the proxy and removes its files, when the node leaves the cluster. */
  remove(): Promise<void> {
    return this.follow(() => undefined, this.#caPem);
  }

  /** Stops following. The proxy keeps running. */
  async close(): Promise<void> {
    if (this.#steering.isActive) {
      // Steering ends with this process.
      this.#cancelCheck?.();
      this.#isReloadDue = true;
      await this.#runFullPass();
    } else if (this.#areFilesBehind) {
      this.#areFilesDue = true;
      await this.#run();
    }
    await this.#runner.close();
    this.#reports.follow([]);
    await this.#lost.flush();
    this.#steering.stop();
    this.#cancelCheck?.();
  }

  /** Returns the metrics of the routes that have had requests, or undefined if the proxy does not run. */
  async metrics(): Promise<ReadonlyMap<string, RouteMetrics> | undefined> {
    const applied = this.#applied;
    const csv = applied && (await this.#api.send(BACKEND_STATS_COMMAND).catch(() => undefined));
    // A reload in between renumbers the backends.
    const isCurrent =
      applied !== undefined && this.#applied?.plan.slots.capacity === applied.plan.slots.capacity;
    return csv === undefined || !isCurrent ? undefined : parseRouteStats(csv, applied.plan.slots.byRoute);
  }

  /** Returns the latency of the responses since the last call, by route. */
  takeLatency(): Promise<ReadonlyMap<string, LatencyHistogram>> {
    return this.#latency.take(this.#applied?.plan.slots.byRoute);
  }

  /** Subscribes to held requests and to the traffic of revisions on trial. Returns the function that unsubscribes. */
  onReport(callback: (report: ProxyReport) => void): () => void {
    return this.#reports.listeners.add(callback);
  }

  #run(): Promise<void> {
    return this.#runner.run().catch(() => undefined);
  }

  #runFullPass(): Promise<void> {
    this.#needsFullPass = true;
    return this.#run();
  }

  #scheduleCheck(count: number): void {
    this.#cancelCheck = this.#options.timers.after(CHECK_INTERVAL_MS, () => {
      this.#scheduleCheck(count + 1);
      const isRetry = count % CHECKS_PER_RETRY === 0;
      const isDraining = (this.#applied?.draining.length ?? 0) > 0;
      const isDue =
        this.#certificateSwitch.takeDue() ||
        (isRetry && (this.#hasProblem || this.#process.replacedProgram !== undefined));
      const plan = this.#applied?.plan;
      this.#isReloadDue = this.#deferredReload.check(plan !== undefined && wantsReload(plan));
      if (isDue || this.#isReloadDue || (!this.#hasProblem && this.#process.pid === undefined)) {
        void this.#runFullPass();
      } else if (this.#areFilesBehind || (isRetry && isDraining)) {
        this.#areFilesDue = true;
        void this.#run();
      }
      if (isRetry) {
        void this.#rotateLogs();
      }
    });
  }

  async #rotateLogs(): Promise<void> {
    try {
      await rotateLog(this.#logs.accessLog, ACCESS_LOG_BYTES_MAX, () => seekOutputToEnd(this.#process.pid));
      await rotateLog(this.#logs.errorLog, ERROR_LOG_BYTES_MAX);
    } catch (error) {
      this.#options.log.warn({ err: errorMessage(error) }, 'failed to rotate the logs of the proxy');
    }
  }

  async #pass(): Promise<void> {
    let problem: Problem | undefined;
    try {
      const isDone = !this.#needsFullPass && !this.#hasProblem && (await this.#applyChange());
      problem = isDone ? undefined : await this.#reconcile();
    } catch (error) {
      problem = { kind: 'proxyFailed', params: { error: errorMessage(error).slice(0, 1000) } };
    }
    if (problem !== undefined && !this.#hasProblem) {
      this.#options.log.error(
        { ...problem.params, condition: problem.kind },
        'the proxy does not serve all domains',
      );
    }
    this.#hasProblem = problem !== undefined;
    for (const kind of PROBLEM_KINDS) {
      this.#options.conditions.set(kind, problem?.kind === kind ? problem.params : undefined);
    }
  }

  async #reconcile(): Promise<Problem | undefined> {
    if (await this.#process.isUpgraded()) {
      this.#catchUpFiles();
      await this.#reload(this.#applied);
      this.#options.log.info('proxy reloaded, because HAProxy was upgraded');
    }
    const isRunning = this.#process.pid !== undefined;
    this.#needsFullPass = false;
    this.#change = noChange();
    this.#incremental = undefined;
    if (this.#source === undefined) {
      const problem = isRunning ? undefined : await this.#start();
      await this.#steer(this.#applied?.plan);
      return problem;
    }
    const assignment = this.#source();
    if (assignment === undefined) {
      this.#cancelCheck?.();
      this.#cancelCheck = undefined;
      await this.#followFloatingIp(undefined);
      await this.#stop();
      return undefined;
    }
    if (this.#cancelCheck === undefined) {
      this.#scheduleCheck(1);
    }
    if (isRunning && this.#held === undefined) {
      // Its ports are unknown, so they would look as if another process used them.
      await this.#process.stop();
    }
    const listeners = await this.#host.findListeners(
      assignment,
      this.#process.pid === undefined ? undefined : this.#held,
    );
    const conflict = portConflictOf(assignment, listeners);
    await this.#followFloatingIp(assignment.settings, conflict);
    if (listeners.http === undefined && listeners.https === undefined) {
      await this.#stop();
      return conflict;
    }
    this.#enforced ??= this.#applied?.plan;
    const problem = await this.#apply(assignment, listeners);
    this.#reports.follow(assignment.owners);
    await this.#endRevokedSessions();
    return problem ?? conflict;
  }

  /** Applies the pending change to the services that it concerns. Returns false if that is not enough. */
  async #applyChange(): Promise<boolean> {
    const [before, incremental, change] = [this.#applied, this.#incremental, this.#change];
    const step = incremental?.advance(change);
    if (before === undefined || incremental === undefined || step === undefined) {
      return false;
    }
    this.#change = noChange();
    this.#certificateSwitch.add(change.certificates.values());
    if (!isEmptyChange(change) || before.draining.length > 0) {
      const { plan } = incremental.planned;
      this.#areFilesBehind = true;
      this.#files.writeRecord({ listeners: this.#held });
      try {
        const disabled = await updateLive(this.#api, step.before, step.after, this.#lost);
        const draining = await deleteServers(this.#api, [...before.draining, ...disabled], plan);
        this.#applied = { ...before, plan, draining };
        this.#enforced = plan;
      } catch (error) {
        this.#warnOfReload(error);
        this.#isLiveStateUnknown = true;
        return false;
      }
    }
    if (this.#areFilesDue) {
      this.#catchUpFiles();
    }
    return true;
  }

  #catchUpFiles(): void {
    const [planned, applied] = [this.#incremental?.planned, this.#applied];
    if (this.#areFilesBehind && !this.#isLiveStateUnknown && planned !== undefined && applied !== undefined) {
      this.#prepare(planned, applied.caPem ?? '');
      this.#files.writeRecord({ listeners: this.#held, applied });
    }
  }

  #warnOfReload(error: unknown): void {
    this.#options.log.warn({ err: errorMessage(error) }, 'failed to update the running proxy; reloading it');
  }

  async #followFloatingIp(settings: WireProxy | undefined, conflict?: Problem): Promise<void> {
    const isEligible = settings?.isDraining !== true && conflict === undefined;
    await this.#options.floatingIp?.follow(
      settings?.floatingIp && { floatingIp: settings.floatingIp, httpPort: settings.httpPort, isEligible },
    );
  }

  async #endRevokedSessions(): Promise<void> {
    const plan = this.#applied?.plan;
    const isRevoked = plan && this.#enforced && revokedAccess(this.#enforced, plan);
    if (isRevoked !== undefined) {
      await this.#process.waitForMaster();
      await endRevokedSessions(this.#process.master, isRevoked);
    }
    this.#enforced = plan ?? this.#enforced;
  }

  async #apply(assignment: ProxyAssignment, listeners: Listeners): Promise<Problem | undefined> {
    const before = this.#process.pid === undefined ? undefined : this.#applied;
    const input = this.#certificateSwitch.begin(withFallbackCertificate(assignment));
    const caPem = await this.#caPem();
    if (
      before?.caPem === caPem &&
      !this.#isLiveStateUnknown &&
      !(this.#isReloadDue && wantsReload(before.plan))
    ) {
      const planned = planProxy(input, listeners, before.plan);
      const draining = planned.needsReload ? undefined : await this.#tryLiveUpdate(before, planned, caPem);
      if (draining !== undefined) {
        this.#commit(new IncrementalPlan(input, listeners, planned), { draining, caPem }, listeners);
        return undefined;
      }
    }
    const planned = planProxy(input, listeners);
    this.#prepare(planned, caPem);
    this.#applied = undefined;
    if (before !== undefined) {
      await disableRemovedServers(this.#api, before.plan, planned, this.#lost);
    }
    const problem = await this.#startOrReload(before);
    if (problem === undefined) {
      this.#commit(new IncrementalPlan(input, listeners, planned), { draining: [], caPem }, listeners);
    }
    return problem;
  }

  #prepare(planned: PlannedProxy, caPem: string): void {
    this.#files.write(planned, { user: this.#options.user(), caPem });
    this.#areFilesBehind = false;
    this.#areFilesDue = false;
    this.#files.writeRecord({ listeners: this.#held });
  }

  #commit(incremental: IncrementalPlan, state: Omit<AppliedState, 'plan'>, listeners: Listeners): void {
    const applied = { plan: incremental.planned.plan, ...state };
    this.#incremental = incremental;
    this.#isLiveStateUnknown = false;
    this.#applied = applied;
    this.#held = listeners;
    if (applied.plan.passthrough !== 'steered') {
      this.#steering.stop();
    }
    this.#files.writeRecord({ listeners, applied });
  }

  async #steer(plan: ProxyPlan | undefined): Promise<void> {
    if (plan?.passthrough === 'steered') {
      this.#steering.start(await this.#api.workerPid(), this.#held);
    }
  }

  /** Returns the servers that are still draining, or undefined if the proxy needs a reload. */
  async #tryLiveUpdate(
    before: AppliedState,
    planned: PlannedProxy,
    caPem: string,
  ): Promise<string[] | undefined> {
    this.#prepare(planned, caPem);
    try {
      await this.#steer(planned.plan);
      const disabled = await updateLive(this.#api, before.plan, planned, this.#lost);
      return await deleteServers(this.#api, [...before.draining, ...disabled], planned.plan);
    } catch (error) {
      this.#warnOfReload(error);
      return undefined;
    }
  }

  async #start(): Promise<Problem | undefined> {
    const program = this.#host.findDaemon('haproxy');
    if (program === undefined) {
      return { kind: 'proxyMissing', params: {} };
    }
    const user = this.#options.user();
    this.#steering.stop();
    await this.#lost.flush();
    this.#files.prepareStart(user);
    await this.#process.start(program, user, this.#options.adopt);
    this.#options.log.info({ pid: this.#process.pid }, 'proxy started');
    return undefined;
  }

  async #reload(before: AppliedState | undefined): Promise<void> {
    await this.#lost.flush();
    await this.#latency.during(before?.plan.slots.byRoute, () => this.#process.reload());
  }

  async #startOrReload(before: AppliedState | undefined): Promise<Problem | undefined> {
    if (this.#process.pid === undefined) {
      return this.#start();
    }
    await this.#reload(before);
    this.#options.log.info('proxy reloaded');
    return undefined;
  }

  async #stop(): Promise<void> {
    this.#reports.follow([]);
    await this.#process.stop();
    this.#steering.stop();
    this.#files.removeAll();
    this.#areFilesBehind = false;
    this.#applied = undefined;
    this.#held = undefined;
  }
}

const PROBLEM_KINDS = ['proxyMissing', 'proxyPortInUse', 'proxyFailed'] as const;

interface Problem {
  readonly kind: (typeof PROBLEM_KINDS)[number];
  readonly params: Readonly<Record<string, string>>;
}

function portConflictOf({ settings }: ProxyAssignment, { http, https }: Listeners): Problem | undefined {
  const ports = [...(http ? [] : [settings.httpPort]), ...(https ? [] : [settings.httpsPort])];
  return ports.length === 0 ? undefined : { kind: 'proxyPortInUse', params: { ports: ports.join(', ') } };
}
