import { isAtLeast } from '@skep/docker-api';
import { SwarmError, isSwarmError } from '@skep/kernel';

import type { DockerApiContext } from '../context.ts';
import type { Exchange } from '../http/exchange.ts';
import { route, type Route } from '../http/router.ts';

/** Routes of `docker rm`, and of `docker rm --link` for legacy links. */
export function removalRoutes({ engine: { containers } }: DockerApiContext): Route[] {
  return [
    route('DELETE /containers/{name}', async (exchange) => {
      const name = exchange.param('name');
      if (exchange.flag('link')) {
        throw new SwarmError(
          'failed_precondition',
          'Conflict, cannot remove the default link name of the container',
          { details: { dockerStatus: 409 } },
        );
      }
      try {
        await containers.remove(name, { force: exchange.flag('force'), removeVolumes: exchange.flag('v') });
      } catch (error) {
        throw toLegacyError(error, exchange, () => containers.resolve(name));
      }
      exchange.sendEmpty(204);
    }),
    route('DELETE /containers/{name}/{alias}', async (exchange) => {
      const [name, alias] = [exchange.param('name'), exchange.param('alias')];
      if (!exchange.flag('link')) {
        throw new SwarmError('not_found', `No such container: ${name}/${alias}`);
      }
      await containers.removeLink(name, alias);
      exchange.sendEmpty(204);
    }),
  ];
}

/** Restores the message that Docker used before API 1.45, which older clients match on. */
function toLegacyError(error: unknown, exchange: Exchange, idOf: () => string): unknown {
  const state = isSwarmError(error) ? error.details['blockingStatus'] : undefined;
  if (
    !isSwarmError(error) ||
    (state !== 'running' && state !== 'paused') ||
    isAtLeast(exchange.version, 45)
  ) {
    return error;
  }
  const remedy = state === 'paused' ? 'Unpause and then stop' : 'Stop';
  return new SwarmError(
    error.code,
    `You cannot remove a ${state} container ${idOf()}. ` +
      `${remedy} the container before attempting removal or force remove`,
    { details: error.details, cause: error },
  );
}
