import type { ExecClientFrame } from '@skep/contract';
import type { ControlPlane, StreamRequest } from '@skep/controlplane';
import { SwarmError, defined } from '@skep/kernel';
import { supports } from '@skep/model';

import type { Principal } from '../access/principal.ts';
import { userKeyOf } from './open-sockets.ts';

type Start = Extract<ExecClientFrame, { t: 'start' }>;
type ResumableExecOptions = Extract<StreamRequest, { kind: 'exec' }>['shell'];

/**
 * Returns the options of a resumable exec session. Returns undefined for a plain command, and if the node or the leader
 * is too old for one. The leader's `swarmd` has the same version as its manager.
 * @throws SwarmError `invalid_argument` without a terminal, `unavailable` if the session cannot be resumed now.
 */
export function resumableExecOptions(
  controlPlane: Pick<ControlPlane, 'view' | 'status'>,
  { keep, resume, tty }: Start,
  { principal, nodeId }: { readonly principal: Principal; readonly nodeId: string | undefined },
): ResumableExecOptions {
  if (keep !== true && resume === undefined) {
    return undefined;
  }
  if (tty === false) {
    throw new SwarmError('invalid_argument', 'keep: requires a terminal; omit tty or set it to true');
  }
  const leaderId = controlPlane.status().leader?.nodeId;
  const isSupported = controlPlane.view((tx) =>
    [nodeId, leaderId].every((id) => supports(tx.get('node', id ?? ''), 'resumableExec')),
  );
  if (!isSupported) {
    if (resume === undefined) {
      return undefined;
    }
    throw new SwarmError('unavailable', 'the shell cannot be reached while the cluster is being upgraded');
  }
  return defined({
    owner: userKeyOf(principal),
    ownerName: principal.id,
    resume: resume && { id: resume.session, seen: resume.seen },
  });
}
