import type { SecondFactorPrompt } from '@skep/contract';
import { SwarmError } from '@skep/kernel';
import type { User } from '@skep/model';
import { passkeysOf, totpOf } from '@skep/orchestrator/admin/access/second-factor';

/** Returns the error for a correct password that is not enough. */
export function secondFactorNeeded(user: User): SwarmError {
  const secondFactor: SecondFactorPrompt = {
    step: user.secondFactor === undefined ? 'enroll' : 'verify',
    username: user.name,
    hasTotp: totpOf(user) !== undefined,
    passkeyOrigins: [...new Set(passkeysOf(user).map(({ origin }) => origin))],
  };
  const reason =
    secondFactor.step === 'enroll'
      ? `user ${user.name} must set up a second factor`
      : `user ${user.name} needs a second factor in addition to the password`;
  return new SwarmError('unauthenticated', `${reason}; sign in to the console, or use "swarm login"`, {
    details: { secondFactor },
  });
}
