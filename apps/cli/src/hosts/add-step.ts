import { SwarmError, errorMessage, isSwarmError } from '@skep/kernel';

/** For each step of adding a host: its description, and the state of the host if it fails. */
const STEPS = {
  connect: ['connecting', 'the host was not changed'],
  look: ['checking the host', 'the host was not changed'],
  install: ['installing Skep', 'Skep is not installed, but some of its dependencies may be'],
  start: ['starting swarmd', 'Skep is installed, but the host has not joined'],
  join: ['joining', 'Skep is installed and running, but the host has not joined'],
  wait: ['waiting for the node', 'the host has joined'],
} as const;

export type AddStep = keyof typeof STEPS;

/** Wraps an error with the failed step and the state of the host. */
export function stepError(step: AddStep, error: unknown): SwarmError {
  const [description, hostState] = STEPS[step];
  const code = isSwarmError(error) ? error.code : 'internal';
  return new SwarmError(
    code,
    `${description} failed: ${errorMessage(error)}\n(${hostState}; run the same command again to resume)`,
    { cause: error },
  );
}
