import type { ResponseOf } from '@skep/contract';

/** Returns whether the leader has ordered this node to install, or undefined if no cluster upgrade is running. */
export function isOrdered({ item }: ResponseOf<'getUpgrade'>, nodeId: string): boolean | undefined {
  return item?.state === 'running'
    ? item.nodes.some((node) => node.nodeId === nodeId && node.step === 'installing')
    : undefined;
}
