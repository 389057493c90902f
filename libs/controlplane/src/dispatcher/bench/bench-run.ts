import { MessageChannel, Worker } from 'node:worker_threads';

import { defaultClusterSpec, type ServiceSpec, type Task } from '@skep/model';
import { createCluster, createService } from '@skep/orchestrator';

import { BenchCore } from './bench-core.ts';
import { TALLY, type FleetData, type FleetOrder } from './fleet-protocol.ts';
import { threadCpuMs } from './turn-meter.ts';

export interface Step {
  readonly step: string;
  /** Without what the steady state takes in the same time. */
  readonly cpuMs: number;
  readonly wallMs: number;
  readonly sentBytes: number;
  readonly sentFrames: number;
  /** Most processor time that one turn of the event loop took. */
  readonly longestTurnMs: number;
  readonly entries: number;
}

/** Looks again and again; looking costs the manager's thread nothing that grows. */
export async function until(isSo: () => boolean, what: string): Promise<void> {
  const endMs = performance.now() + 300_000;
  while (!isSo()) {
    if (performance.now() > endMs) {
      throw new Error(`not within five minutes: ${what}`);
    }
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
}

/** Tasks that run, by service and version of its spec, counted as they change. */
class RunningCount {
  readonly #counts = new Map<string, number>();

  constructor(core: BenchCore) {
    core.replica.store.onApplied(({ events }) => {
      for (const event of events) {
        if (event.kind === 'task') {
          this.#add(event.old, -1);
          this.#add(event.new, 1);
        }
      }
    });
  }

  of(serviceId: string, specVersion: number | undefined): number {
    return this.#counts.get(`${serviceId}/${String(specVersion)}`) ?? 0;
  }

  #add(task: Task | undefined, step: 1 | -1): void {
    if (task?.status.state === 'running' && task.desiredState === 'running') {
      const key = `${task.serviceId}/${String(task.specVersion)}`;
      this.#counts.set(key, (this.#counts.get(key) ?? 0) + step);
    }
  }
}

/** One manager with its agents, and what each step took. */
export class BenchRun {
  readonly core: BenchCore;
  readonly nodeIds: readonly string[];
  readonly steps: Step[] = [];
  /** Processor time of the steady state per time on the clock. */
  steadyShare = 0;
  readonly #tally = new Float64Array(new SharedArrayBuffer(Float64Array.BYTES_PER_ELEMENT * 4));
  readonly #fleet: Worker;
  readonly #running: RunningCount;

  constructor(agents: number) {
    const { port1, port2 } = new MessageChannel();
    this.nodeIds = Array.from({ length: agents }, (_, index) => `node${String(index).padStart(21, '0')}`);
    const workerData: FleetData = { channels: port2, nodeIds: this.nodeIds, tally: this.#tally };
    this.#fleet = new Worker(new URL('fleet-thread.ts', import.meta.url), {
      workerData,
      transferList: [port2],
    });
    this.core = new BenchCore(port1);
    this.#running = new RunningCount(this.core);
  }

  order(message: FleetOrder): void {
    this.#fleet.postMessage(message);
  }

  get welcomed(): number {
    return this.#tally[TALLY.welcomed] ?? 0;
  }

  /** The cluster and its nodes, before any of them has come. */
  async begin(): Promise<void> {
    const { core, nodeIds } = this;
    await core.change((tx) =>
      createCluster(
        tx,
        {
          id: 'cluster',
          spec: defaultClusterSpec(),
          ca: { certificatePem: '', keyPem: '', fingerprint: '' },
          joinTokens: { worker: '', manager: '' },
          addressPools: ['10.64.0.0/10'],
          subnetPrefixLength: 24,
          dataPathPort: 4789,
        },
        core,
      ),
    );
    for (let first = 0; first < nodeIds.length; first += 100) {
      await core.change((tx) => {
        for (const id of nodeIds.slice(first, first + 100)) {
          tx.create('node', {
            id,
            spec: { role: 'worker', availability: 'active' },
            status: { state: 'unknown', addr: '' },
          });
        }
      });
    }
    core.start();
  }

  async end(): Promise<void> {
    this.core.stop();
    await this.#fleet.terminate();
  }

  async step(name: string, work: () => Promise<void>): Promise<Step> {
    const { core } = this;
    const count = (what: 'bytes' | 'frames'): number => this.#tally[TALLY[what]] ?? 0;
    core.meter.take();
    const before = {
      cpuMs: threadCpuMs(),
      wallMs: performance.now(),
      bytes: count('bytes'),
      frames: count('frames'),
      entries: core.replica.appliedRev,
    };
    await work();
    const wallMs = performance.now() - before.wallMs;
    const done = {
      step: name,
      cpuMs: Math.max(0, threadCpuMs() - before.cpuMs - wallMs * this.steadyShare),
      wallMs,
      sentBytes: count('bytes') - before.bytes,
      sentFrames: count('frames') - before.frames,
      longestTurnMs: core.meter.take(),
      entries: core.replica.appliedRev - before.entries,
    };
    this.steps.push(done);
    const facts = Object.values(done).map((fact) => (typeof fact === 'number' ? Math.round(fact) : fact));
    process.stderr.write(`  ${facts.join(' ')}\n`);
    return done;
  }

  /** How many tasks of the version that a service wants now run. */
  runningOf(serviceId: string): number {
    return this.#running.of(serviceId, this.core.view.get('service', serviceId)?.specVersion);
  }

  /** Creates a service, and waits until all its replicas run. */
  async run(spec: ServiceSpec, replicas: number): Promise<string> {
    const { id } = await this.core.change((tx) => createService(tx, spec, this.core));
    await until(() => this.runningOf(id) === replicas, `${spec.name} runs`);
    return id;
  }
}
