import { defined } from '@skep/kernel';
import type { UnixPeer } from '@skep/model';

import type { DockerApiContext, SocketAudit } from './context.ts';
import type { Exchange } from './http/exchange.ts';
import type { Route } from './http/router.ts';
import { describeRequest } from './remote/remote-connection.ts';
import { ROUTE_ACCESS } from './remote/route-access.ts';

/** A request that runs longer, such as a build or an attach, is recorded without waiting for its outcome. */
const OUTCOME_WAIT_MS = 1000;
const EXEC_START = 'POST /exec/{id}/start';

/** The manager audits the other changes. It does not see those of a network that is local to the host. */
function isAudited(endpoint: string): boolean {
  const { access, audit } = ROUTE_ACCESS.get(endpoint) ?? {};
  return endpoint !== 'POST /containers/{name}/exec' && (audit === 'all' || access === 'network.write');
}

/** Returns routes that audit what a process on `docker.sock` does to this host. */
export function withSocketAudit(
  routes: readonly Route[],
  { engine }: DockerApiContext,
  { spool, peer }: Pick<SocketAudit, 'spool'> & { readonly peer: UnixPeer | undefined },
): Route[] {
  /** Only the program is recorded, because arguments may be secret. */
  const recordExec = async (exchange: Exchange): Promise<void> => {
    const { containerId, config } = engine.execs.inspect(exchange.param('id'));
    const { name } = await engine.containers.inspect(containerId).catch(() => ({ name: containerId }));
    const [program = ''] = (config.cmd[0] ?? '').trim().split(/\s/);
    const detail = `program ${program}${config.privileged === true ? ', privileged' : ''}`;
    spool.record(defined({ action: 'container.exec', peer, container: name, detail }));
  };
  const recordOutcome = async (route: Route, exchange: Exchange): Promise<void> => {
    let isRecorded = false;
    const recordOnce = (isFailed?: true): void => {
      if (!isRecorded) {
        isRecorded = true;
        const {
          container = route.path.startsWith('/containers/') ? exchange.params['name'] : undefined,
          detail,
        } = exchange.audited ?? {};
        const text = describeRequest(exchange) + (detail === undefined ? '' : `: ${detail}`);
        spool.record(defined({ action: 'docker.request', peer, container, detail: text, isFailed }));
      }
    };
    // The entry of a creation needs the new container's ID.
    const timer =
      route.path === '/containers/create'
        ? undefined
        : setTimeout(recordOnce, route.hijacks === true ? 0 : OUTCOME_WAIT_MS);
    try {
      await route.handle(exchange);
      recordOnce();
    } catch (error) {
      recordOnce(true);
      throw error;
    } finally {
      clearTimeout(timer);
    }
  };
  return routes.map((route) => {
    const endpoint = `${route.method} ${route.path}`;
    if (endpoint === EXEC_START) {
      const handle: Route['handle'] = async (exchange) => {
        await recordExec(exchange);
        await route.handle(exchange);
      };
      return { ...route, handle };
    }
    return isAudited(endpoint) ? { ...route, handle: (exchange) => recordOutcome(route, exchange) } : route;
  });
}
