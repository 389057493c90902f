import type { Node } from '@skep/model';
import { wireGuardIdentityOf } from '@skep/model/network-encryption';
import { formatNodeNames } from '@skep/reasons';

import { print } from '../terminal/output.ts';
import { ProgressLine } from '../terminal/progress-line.ts';
import { pollUntilDone } from '../wait/poll.ts';
import type { Command } from './command.ts';

/** A node waits up to 3 minutes for a peer that has just gone off. */
const WAIT_MS = 300_000;

/** Registers `swarm network rotate-keys`. */
export function registerRotateKeys(network: Command): void {
  network
    .command('rotate-keys')
    .description('replace the WireGuard key of every node')
    .examples('swarm network rotate-keys')
    .handle(async ({ connection: { client } }) => {
      const { item } = await client.call('rotateNetworkKeys', {});
      const line = new ProgressLine(true);
      const { text, offline } = await pollUntilDone({
        limitMs: WAIT_MS,
        detachHint:
          'The rotation continues on the remaining nodes. A node waits until swarmd runs on all its peers.',
        onOutage: ({ message }) => line.show(`Retrying: ${message}`),
        check: async () => {
          const { items: nodes } = await client.call('listNodes');
          const progress = rotationProgress(nodes, item.networkKeyGeneration ?? 0);
          if (progress.isDone) {
            return progress;
          }
          line.show(progress.text);
          return undefined;
        },
      }).finally(() => line.clear());
      print(text);
      if (offline.length > 0) {
        print(`Offline, and rotated when they reconnect: ${formatNodeNames(offline)}`);
      }
    });
}

/** A rotation is done when every node with a key has published one of this generation, or is offline. */
export function rotationProgress(
  nodes: readonly Node[],
  generation: number,
): { readonly text: string; readonly isDone: boolean; readonly offline: readonly Node[] } {
  const keyed = nodes.filter((node) => wireGuardIdentityOf(node) !== undefined);
  const outdated = keyed.filter((node) => (wireGuardIdentityOf(node)?.generation ?? 0) < generation);
  const offline = outdated.filter(({ status }) => status.state === 'down' || status.state === 'disconnected');
  const pending = outdated.filter((node) => !offline.includes(node));
  const count = `New keys: ${String(keyed.length - outdated.length)} of ${String(keyed.length)} nodes`;
  return {
    text: pending.length === 0 ? count : `${count}; waiting for ${formatNodeNames(pending)}`,
    isDone: pending.length === 0,
    offline,
  };
}
