import type { CaStatusView } from '@skep/contract';

type Rotation = NonNullable<CaStatusView['rotation']>;
type NodeProgress = Rotation['nodes'][number];

const PHASES: Readonly<Record<Rotation['phase'], string>> = {
  trust: 'phase 1 of 3, adding the new root',
  issue: 'phase 2 of 3, renewing node certificates',
  retire: 'phase 3 of 3, removing the unused root',
};

/** Returns what blocks a node, and what to do. Empty if nothing does. */
export function remedyFor({ state, name, error = '' }: NodeProgress): string {
  if (state === 'offline') {
    return `start the node, or run "swarm node rm ${name}"`;
  }
  return state === 'outdated' ? 'upgrade Skep on the node' : error;
}

const isBlocking = ({ state }: NodeProgress): boolean => state !== 'done' && state !== 'pending';

/** Describes a rotation in one line, with the first node that blocks it. */
export function describeRotation({ phase, isCancelled, nodes }: Rotation): string {
  const done = nodes.filter(({ state }) => state === 'done').length;
  const [first, ...others] = nodes.filter(isBlocking);
  const more = others.length === 0 ? '' : ` and ${String(others.length)} more`;
  const waiting =
    first === undefined ? '' : `; waiting for ${first.name} (${first.state}: ${remedyFor(first)})${more}`;
  const canResume = isCancelled && phase === 'issue' && nodes.some(({ state }) => state === 'failed');
  const hint = canResume ? '; if the original CA is gone, run "swarm ca --resume"' : '';
  return `${isCancelled ? 'cancelling: ' : ''}${PHASES[phase]}: ${String(done)}/${String(nodes.length)} nodes${waiting}${hint}`;
}
