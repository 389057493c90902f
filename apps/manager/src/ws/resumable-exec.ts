import type { ExecClientFrame } from '@skep/contract';
import type { StreamRequest } from '@skep/controlplane';
import { SwarmError, defined } from '@skep/kernel';

import type { Principal } from '../access/principal.ts';
import { userKeyOf } from './open-sockets.ts';

type Start = Extract<ExecClientFrame, { t: 'start' }>;
type ResumableExecOptions = Extract<StreamRequest, { kind: 'exec' }>['shell'];

/**
 * Returns the options of a resumable exec session. Returns undefined for a plain command.
 * @throws SwarmError `invalid_argument` without a terminal.
 */
export function resumableExecOptions(
  { keep, resume, tty }: Start,
  principal: Principal,
): ResumableExecOptions {
  if (keep !== true && resume === undefined) {
    return undefined;
  }
  if (tty === false) {
    throw new SwarmError('invalid_argument', 'keep: requires a terminal; omit tty or set it to true');
  }
  return defined({
    owner: userKeyOf(principal),
    ownerName: principal.id,
    resume: resume && { id: resume.session, seen: resume.seen },
  });
}
