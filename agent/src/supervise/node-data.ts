import type { Logger } from 'pino';

import type { Engine } from '../engine/engine.ts';
import { NodeImages, type NodeImagesOptions } from '../images/node-images.ts';
import { NodeVolumes } from '../volume/node-volumes.ts';
import type { MembershipState } from '../worker/identity-store.ts';
import { processTimers } from '../worker/process-timers.ts';

interface NodeDataOptions extends Pick<NodeImagesOptions, 'port' | 'bytesPerSecond' | 'identity'> {
  readonly engine: Engine;
  readonly state: () => Pick<MembershipState, 'nodeId' | 'advertiseAddr' | 'managers'>;
  readonly log: Logger;
}

/** Creates the image and volume services of a cluster member. Other nodes reach both on one port. */
export function newNodeData(options: NodeDataOptions): {
  readonly images: NodeImages;
  readonly volumes: NodeVolumes;
} {
  const { engine, state, identity, log } = options;
  const volumes: NodeVolumes = new NodeVolumes({
    engine,
    identity,
    nodeId: () => state().nodeId,
    port: () => images.listeningPort(),
    timers: processTimers,
    log: log.child({ component: 'volumes' }),
  });
  const images = new NodeImages({
    ...options,
    route: volumes.route,
    timers: processTimers,
    nowMs: () => Date.now(),
    log: log.child({ component: 'images' }),
  });
  return { images, volumes };
}
