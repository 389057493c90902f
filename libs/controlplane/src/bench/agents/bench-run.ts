import { MessageChannel, Worker } from 'node:worker_threads';

import { pollUntil } from '@skep/io/timers';
import { DEFAULT_CLUSTER_SETTINGS, type ServiceSpec, type Task } from '@skep/model';
import { defaultClusterSpec } from '@skep/model/defaults';
import { createCluster } from '@skep/orchestrator/admin/cluster/cluster';
import { createService } from '@skep/orchestrator/features/services/service';

import { BenchCore } from './bench-core.ts';
import { TALLY, type FleetData, type FleetCommand } from './fleet-protocol.ts';

/** Polls until a condition holds. The condition must be cheap, because it runs on the measured thread. */
export async function until(condition: () => boolean, what: string): Promise<void> {
  if (!(await pollUntil(condition, { timeoutMs: 300_000, intervalMs: 20 }))) {
    throw new Error(`timed out after 300 s waiting for ${what}`);
  }
}

/** Counts running tasks incrementally, by service and spec version. */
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

/** One benchmark run: a manager and its simulated agents. */
export class BenchRun {
  readonly core: BenchCore;
  readonly nodeIds: readonly string[];
  readonly #tally = new Float64Array(new SharedArrayBuffer(Float64Array.BYTES_PER_ELEMENT * 2));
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

  order(message: FleetCommand): void {
    this.#fleet.postMessage(message);
  }

  get welcomed(): number {
    return this.#tally[TALLY.welcomed] ?? 0;
  }

  /** Creates the cluster and its nodes. No agent is connected yet. */
  async begin(): Promise<void> {
    const { core, nodeIds } = this;
    await core.change((tx) =>
      createCluster(
        tx,
        {
          ...DEFAULT_CLUSTER_SETTINGS,
          systemReserved: { nanoCpus: 0, memoryBytes: 0 },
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

  /** Returns the number of running tasks with the service's current spec version. */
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
