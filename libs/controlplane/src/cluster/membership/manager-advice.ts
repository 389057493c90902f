export interface AdvisedManager {
  readonly name: string;
  readonly isReachable: boolean;
}

/**
 * Returns advice on the fault tolerance of the managers, or nothing if they are healthy. Raft needs a majority, so an
 * even number tolerates no more failures than the odd number below it.
 */
export function managerAdvice(managers: readonly AdvisedManager[]): readonly string[] {
  const total = managers.length;
  const lost = managers.filter(({ isReachable }) => !isReachable).map(({ name }) => name);
  const majority = Math.floor(total / 2) + 1;
  const spare = total - lost.length - majority;
  const advice: string[] = [];
  if (total === 2) {
    advice.push(
      'two managers have no fault tolerance: if either fails, the cluster loses quorum. Add a third (swarm join-token manager), or demote one (swarm node demote)',
    );
  } else if (total > 2 && total % 2 === 0) {
    advice.push(
      `${String(total)} managers tolerate no more failures than ${String(total - 1)}. Add one (swarm node promote), or demote one (swarm node demote)`,
    );
  }
  if (total > 7) {
    advice.push(`${String(total)} managers slow down every change; three or five are enough for any cluster`);
  }
  for (const name of lost) {
    advice.push(
      `${name} is unreachable. Bring it back online, or remove it and join a replacement: swarm node rm --force ${name}`,
    );
  }
  if (lost.length > 0 && spare === 0) {
    advice.push('no fault tolerance left: if another manager fails, the cluster loses quorum');
  }
  return advice;
}
