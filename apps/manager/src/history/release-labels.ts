interface Revision {
  readonly revision: bigint | number;
  readonly logIndex: bigint;
  readonly message: string | null;
}

interface StackRevision extends Revision {
  readonly stackName: string;
}

/**
 * Numbers the revisions of a service by those of its stack: `5` for the one that revision 5 of the stack deployed, and
 * `5.1`, `5.2` for the separate changes after it. Both lists are oldest first. Returns the labels by revision ID.
 */
export function releaseLabels(
  ofService: readonly Revision[],
  ofStack: readonly StackRevision[],
): Map<number, string> {
  const labels = new Map<number, string>();
  let [next, changes] = [0, 0];
  for (const own of ofService) {
    while ((ofStack[next]?.logIndex ?? own.logIndex) < own.logIndex) {
      [next, changes] = [next + 1, 0];
    }
    const [earlier, deploy] = [ofStack[next - 1], ofStack[next]];
    if (deploy !== undefined && isDeployedBy(own, deploy)) {
      labels.set(Number(own.revision), String(deploy.revision));
    } else if (earlier !== undefined) {
      changes += 1;
      labels.set(Number(own.revision), `${String(earlier.revision)}.${String(changes)}`);
    }
  }
  return labels;
}

/** A deploy in batches records its services before its own revision, with the message of the deploy. */
function isDeployedBy(own: Revision, { logIndex, message, stackName, revision }: StackRevision): boolean {
  return (
    own.logIndex === logIndex ||
    own.message === (message ?? `stack ${stackName} revision ${String(revision)}`)
  );
}
