import { isSwarmError } from '@skep/kernel';
import { routesOf } from '@skep/model/route-labels';

import type { Connection } from '../connection/connection.ts';
import { note, noteWarnings } from '../terminal/output.ts';
import type { ServiceTarget } from './verdict.ts';

const LINES_MAX = 10;

/** Prints the addresses of deployed services, and what keeps them from working. A failed request does not fail the deploy. */
export async function noteDomains(
  { client }: Connection,
  services: readonly ServiceTarget[],
  isQuiet: boolean,
): Promise<void> {
  const ids = new Set(services.filter(({ spec }) => routesOf(spec).length > 0).map(({ id }) => id));
  try {
    const all = ids.size === 0 ? [] : (await client.call('listDomains', {})).items;
    const domains = all.filter(({ service }) => ids.has(service?.id ?? ''));
    const addresses = domains.flatMap(({ service, url, redirectTo }) =>
      url === undefined || redirectTo !== undefined || isQuiet ? [] : [`${service?.name ?? ''}: ${url}`],
    );
    addresses.slice(0, LINES_MAX).forEach((line) => note(line));
    const messages = new Set(domains.flatMap(({ problems }) => problems.map(({ message }) => message)));
    noteWarnings([...messages].slice(0, LINES_MAX));
    if (addresses.length > LINES_MAX || messages.size > LINES_MAX) {
      note('"swarm domain ls" lists the other domains.');
    }
  } catch (error) {
    if (!isSwarmError(error)) {
      throw error;
    }
  }
}
