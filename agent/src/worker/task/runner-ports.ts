import type { Limiter } from '@skep/io/concurrency';
import type { Task, TaskStatus } from '@skep/model';

import type { ImagePuller } from '../pull/image-puller.ts';
import type { WatcherPorts } from './port-watcher.ts';
import type { ReplicaStepPorts } from './replica-steps.ts';
import type { Sidecars } from './sidecars.ts';
import type { HookPorts } from './task-hooks.ts';
import type { TrialQueue } from './trial-queue.ts';
import type { FencePorts } from './volume-fence.ts';
import type { VolumeWriters } from './volume-writers.ts';

export interface ReportOptions {
  readonly imageDigest?: string | undefined;
  /** The status is sent immediately, whatever its state. */
  readonly isUrgent?: boolean;
}

/** Dependencies that all task runners of a node share. */
export interface RunnerPorts extends HookPorts, WatcherPorts, ReplicaStepPorts, Pick<FencePorts, 'copies'> {
  readonly puller: ImagePuller;
  /** Limits concurrent container creations and starts. */
  readonly starts: Limiter;
  readonly sidecars: Sidecars;
  readonly trials: TrialQueue;
  readonly writers: Pick<VolumeWriters, 'busyVolume' | 'changed'>;
  /** Resolves when the network state of the latest assignments has been applied. */
  networkReady(): Promise<void>;
  /** Resolves when the other nodes no longer send traffic to a stopping task. */
  withdrawn(task: Task, containerId: string): Promise<void>;
  report(taskId: string, status: TaskStatus, options: ReportOptions): void;
  onRemoved(taskId: string): void;
}
