import type { CHECKS } from '@skep/health';

import type { Cluster } from './cluster.ts';

/** A way to break a feature, and the finding that must result. */
export interface Fault {
  readonly title: string;
  readonly check: keyof typeof CHECKS;
  /** The controllers whose failures its check reports. */
  readonly controllers?: readonly string[];
  readonly code: string;
  /** The name of the finding's subject. */
  readonly subject: string;
  /** Causes the fault, and returns its repair. */
  readonly inject: (cluster: Cluster) => Promise<() => Promise<unknown>>;
  /** A command that waits for the subject. It must fail with the remedy of the finding. */
  readonly wait?: { readonly command: string; readonly exitCode: number };
  /** The finding appears only after minutes. */
  readonly isDelayed?: boolean;
  /** The finding needs current usage samples, which are missing for a moment after the clocks have moved. */
  readonly needsSamples?: boolean;
  /** The code of a notification that is sent once and is never resolved. */
  readonly event?: string;
}
