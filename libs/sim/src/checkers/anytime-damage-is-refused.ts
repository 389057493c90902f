import { isSwarmError } from '@skep/kernel';
import { Violation } from '@skep/orchestrator/checkers';

interface StoppedMember {
  readonly raftId: number;
  readonly disk: { readonly isDamaged: boolean };
  start(): void;
}

/**
 * anytime_damageIsRefused: a member does not start on a corrupt log. Starts the member, and returns false if it
 * correctly rejected its log.
 */
export function startUnlessDamaged(member: StoppedMember): boolean {
  const { isDamaged } = member.disk;
  try {
    member.start();
  } catch (error) {
    if (isDamaged && isSwarmError(error, 'data_loss')) {
      return false;
    }
    throw error;
  }
  if (isDamaged) {
    throw new Violation(
      'anytime_damageIsRefused',
      `${String(member.raftId)} started on a log in which a bit was flipped`,
    );
  }
  return true;
}
