import { etcdTarget } from './etcd-target.ts';
import { memberTarget, runLoad, type LoadRun } from './wire-load.ts';

/** A command for the load generator process. The same program drives both systems. */
export interface LoadOrder extends LoadRun {
  readonly system: 'skep' | 'etcd';
  readonly port: number;
}

process.on('message', (order: LoadOrder) => {
  const { system, port, valueBytes } = order;
  const target = system === 'etcd' ? etcdTarget(port, valueBytes) : memberTarget(port, valueBytes);
  runLoad(target, order).then(
    (value) => process.send?.({ value }),
    (error: unknown) => process.send?.({ error: String(error) }),
  );
});
