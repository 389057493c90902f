import { updateNode } from '@skep/orchestrator/admin/nodes/node';

import type { Problem } from './convergence.ts';
import type { Command } from './requests.ts';
import type { ExtensionContext, SwarmWorld } from './swarm-world.ts';

/** The steps of the liveness phase. Each yields what it still waits for. */
export type Steps = Generator<Problem, undefined>;

/** Sends a command until it is acknowledged, one request at a time. */
export function* send(world: SwarmWorld, command: Command): Steps {
  const request = { isPending: false, isDone: false };
  while (!request.isDone) {
    if (!request.isPending) {
      request.isPending = true;
      world.guard(
        world.requests
          .command(command)
          .then((isDone) => Object.assign(request, { isDone, isPending: false })),
      );
    }
    yield { property: 'eventually_servicesConverge', text: 'a command was not acknowledged' };
  }
}

/** Returns a command that is undone within 10 s. */
export function temporarily({ world, random }: ExtensionContext, change: Command, undo: Command): Command {
  return (tx) => {
    world.queue.after(random.nextInt(10_000), () => world.guard(world.requests.command(undo)));
    return change(tx);
  };
}

export function setAvailability(node: string, availability: 'drain' | 'active'): Command {
  return (tx) => {
    const found = tx.get('node', node);
    return found && updateNode(tx, { node, spec: { ...found.spec, availability } });
  };
}
