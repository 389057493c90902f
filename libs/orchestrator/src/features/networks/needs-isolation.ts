import { DEFAULT_PROJECT, type Service } from '@skep/model';
import { hasNetworkPolicy } from '@skep/model/network-policy';
import { projectOf, type ReadTx } from '@skep/store';

/** Whether the tasks of a service need a node that enforces isolation. */
export function needsIsolation(tx: Pick<ReadTx, 'get'>, { spec }: Pick<Service, 'spec'>): boolean {
  return hasNetworkPolicy(spec) || projectOf(tx, spec.name) !== DEFAULT_PROJECT;
}
