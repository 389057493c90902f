import { SwarmError } from '@skep/kernel';
import { DEFAULT_PROJECT, type ApiToken } from '@skep/model';

import type { GlobalOptions } from '../../connection/connection.ts';
import { selectedProject } from '../../connection/project.ts';
import { note } from '../../terminal/output.ts';
import { rootOf } from '../../usage/tree.ts';
import type { Command } from '../command.ts';
import { projectFlag } from './scope.ts';

/**
 * Returns the project to which a new credential is limited. Only the command line decides that, so that a script gets
 * the same credential in every context. @throws SwarmError if the flag is missing for `stackOwner`, the project of a stack.
 */
export function limitOf(
  command: Command,
  what: 'token' | 'certificate',
  stackOwner?: string,
): string | undefined {
  const flag = projectFlag(command);
  const selected =
    flag ?? stackOwner ?? selectedProject(rootOf(command).opts<GlobalOptions>()) ?? DEFAULT_PROJECT;
  if (flag !== undefined || selected === DEFAULT_PROJECT) {
    return flag;
  }
  if (stackOwner !== undefined) {
    throw new SwarmError(
      'invalid_argument',
      `--stack requires --project on the command line; add --project ${selected}`,
    );
  }
  note(`The ${what} is not limited to project ${selected}. To limit it, add --project ${selected}.`);
  return undefined;
}

type Limited = Pick<ApiToken, 'role' | 'limit'>;

export const roleOf = ({ role, limit }: Limited): string => limit?.role ?? role;

/** Formats the LIMIT column of a token or certificate. */
export function formatLimit({ limit }: Limited): string {
  if (limit === undefined) {
    return '';
  }
  return limit.stack === undefined ? `project ${limit.project}` : `stack ${limit.stack}`;
}
