import type { StackSpecs } from '@skep/compose';
import type { FieldProblem, Plan } from '@skep/contract';
import { SwarmError, isSwarmError } from '@skep/kernel';

import { toBlockers } from './dry-run.ts';

/** Converts an error of a deploy to blockers. If one service caused it, they name the service and its line. */
export function stackBlockers(error: unknown, stack: StackSpecs): FieldProblem[] {
  const service = serviceOf(error);
  return toBlockers(error).map((blocker) =>
    service === undefined
      ? blocker
      : {
          ...blocker,
          ...positionOf(service, blocker.path, stack.fieldPositions),
          message: `${service}: ${blocker.message}${remedyOf(service, blocker, stack)}`,
        },
  );
}

/** Adds the service and its line to an error of a deploy. */
export function stackError(error: unknown, stack: StackSpecs): unknown {
  const service = serviceOf(error);
  if (service === undefined || !isSwarmError(error)) {
    return error;
  }
  const { code, temporary, fields, details } = error;
  const line = positionOf(service, fields[0]?.path ?? '', stack.fieldPositions)?.line;
  const message =
    `${service}: ${error.message}${remedyOf(service, fields[0], stack)}` +
    (line === undefined ? '' : ` (line ${String(line)})`);
  return new SwarmError(code, message, { cause: error, temporary, fields, details });
}

/** Returns the secrets or configs whose absence caused an error of a deploy. */
export function missingPayloadsOf(error: unknown): Plan['missingPayloads'] {
  return isSwarmError(error) ? (error.details['missingPayloads'] as Plan['missingPayloads']) : undefined;
}

function serviceOf(error: unknown): string | undefined {
  const service = isSwarmError(error) ? error.details['stackService'] : undefined;
  return typeof service === 'string' ? service : undefined;
}

const positionOf = (service: string, path: string, positions: StackSpecs['fieldPositions']) =>
  positions.get(`${service} ${path.split('[')[0] ?? ''}`) ?? positions.get(`${service} `);

/** Returns a hint with the command that creates a missing external object. */
function remedyOf(
  service: string,
  field: Pick<FieldProblem, 'code' | 'path'> | undefined,
  { services }: StackSpecs,
): string {
  const [, kind, index] = /\.(network|secret|config)s(?:\[(\d+)\]|$)/.exec(field?.path ?? '') ?? [];
  if (field?.code !== 'not_found' || kind === undefined) {
    return '';
  }
  const network = services.find(({ name }) => name === service)?.task.networks?.[Number(index)];
  return `; create it with "swarm ${kind} create ${kind === 'network' ? (network?.target ?? 'NAME') : 'NAME FILE'}"`;
}
