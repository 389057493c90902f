import { SwarmError, errorMessage, isSwarmError } from '@skep/kernel';

/** The first and last line of an instruction, counted from 1. */
export type LineRange = readonly [first: number, last: number];

const MESSAGE_LENGTH_MAX = 1000;

/** An error in a Dockerfile. Messages are Docker's where Docker has one. */
export function invalid(message: string): SwarmError {
  return new SwarmError('invalid_argument', message.slice(0, MESSAGE_LENGTH_MAX));
}

/** Adds the lines that clients show with an error, unless it already has some. */
export function withLines(error: unknown, lines: LineRange, prefix = ''): SwarmError {
  if (!isSwarmError(error)) {
    return new SwarmError('failed_precondition', errorMessage(error), { cause: error, details: { lines } });
  }
  const { code, message, details, fields, temporary } = error;
  const options = { cause: error, fields, temporary, details: { ...details, lines } };
  return 'lines' in details ? error : new SwarmError(code, `${prefix}${message}`, options);
}

/** Attributes a failure of `work` to an instruction. */
export async function atLines<T>(lines: LineRange, work: () => T | Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error: unknown) {
    throw withLines(error, lines);
  }
}

export function parseError(error: unknown, lines: LineRange): SwarmError {
  return withLines(error, lines, `dockerfile parse error on line ${lines[0]}: `);
}
