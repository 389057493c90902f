import { etcdTarget } from './etcd-target.ts';
import { memberTarget, runLoad, type LoadRun } from './wire-load.ts';

/** A command for the load generator process. The same program drives all systems. */
export interface LoadCommand extends LoadRun {
  readonly system: 'skep' | 'etcd' | 'bare';
  readonly port: number;
}

process.on('message', (command: LoadCommand) => {
  const { system, port, valueBytes } = command;
  const target = system === 'etcd' ? etcdTarget(port, valueBytes) : memberTarget(port, valueBytes);
  runLoad(target, command).then(
    (value) => process.send?.({ value }),
    (error: unknown) => process.send?.({ error: String(error) }),
  );
});
