import { projectOfName } from '@skep/model';

import type { ReadTx } from './tx.ts';

/** Returns the project that owns the name of a stack, service, network, secret, config, volume or image. */
export function projectOf(tx: Pick<ReadTx, 'get'>, name: string): string {
  return projectOfName(name, (project) => tx.get('project', project) !== undefined);
}
