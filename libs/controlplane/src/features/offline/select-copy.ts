import { SwarmError, formatBytes } from '@skep/kernel';
import { newestData } from '@skep/model';

import type { StoredCopy } from './backup-summary.ts';

export interface VolumeQuery {
  readonly name: string;
  readonly backup?: string | undefined;
  readonly node?: string | undefined;
}

/**
 * Selects one of the copies with a volume's name, which are given newest backup first. Unless the query names a backup, an
 * older copy never replaces a damaged one. @throws SwarmError `not_found`, `invalid_argument`, `data_loss`.
 */
export function selectCopy(copies: readonly StoredCopy[], { name, backup, node }: VolumeQuery): StoredCopy {
  const identified = copies.map((copy) => ({ ...copy, dataId: copy.dataId ?? presumedDataId(copy, copies) }));
  const candidates =
    backup === undefined ? newestData(identified) : identified.filter((copy) => copy.backup === backup);
  if (candidates.length === 0) {
    throw new SwarmError(
      'not_found',
      `volume ${name} not found in ${backup ?? 'any backup'}; list the contents of a backup with "swarm backup browse NAME"`,
    );
  }
  const [copy, ...others] = candidates.filter((each) => each.node === (node ?? each.node));
  if (copy === undefined || others.length > 0) {
    const reason =
      copy === undefined
        ? `--node: ${backup ?? 'the newest backup'} of volume ${name} is from another node`
        : `the copies of volume ${name} have different data`;
    throw new SwarmError('invalid_argument', `${reason}; choose one:${choices(candidates)}`);
  }
  if (copy.damage !== undefined && backup === undefined) {
    const intact = newestData(
      identified.filter(({ dataId, damage }) => dataId === copy.dataId && damage === undefined),
    );
    throw new SwarmError(
      'data_loss',
      `the newest copy of volume ${name} is damaged: ${copy.damage}; choose a copy explicitly:${choices([copy, ...intact])}`,
    );
  }
  return copy;
}

/** A copy in the tar format, or with an unreadable head, has no data ID. It counts as the data that its node had next, or last. */
function presumedDataId({ node, backup }: StoredCopy, copies: readonly StoredCopy[]): string {
  const known = copies.filter((each) => each.node === node && each.dataId !== undefined);
  return (known.findLast((each) => each.backup > backup) ?? known[0])?.dataId ?? `node ${node}`;
}

function choices(copies: readonly StoredCopy[]): string {
  const lines = copies.map(({ backup, node, sizeBytes, damage }) => {
    const size = sizeBytes === undefined ? '' : ` (${formatBytes(sizeBytes)})`;
    return `\n  --from ${backup} --node ${node}${damage === undefined ? size : ' (damaged)'}`;
  });
  return lines.join('');
}
