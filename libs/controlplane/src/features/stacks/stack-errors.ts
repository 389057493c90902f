import { listNames, type StackSpecs } from '@skep/compose';
import type { FieldProblem, Plan } from '@skep/contract';
import { SwarmError, defined, isSwarmError } from '@skep/kernel';
import type { ReadTx } from '@skep/store';

import { positionOf, toBlockers } from './dry-run.ts';
import { findMissingObjects, type MissingObject } from './missing-objects.ts';

/**
 * Converts an error of a deploy to blockers. If one service caused it, they name the service and its line. A deploy stops
 * at its first error, so all missing objects are added.
 */
export function stackBlockers(
  tx: ReadTx,
  error: unknown,
  stack: StackSpecs,
): Pick<Plan, 'blockers' | 'missingPayloads'> {
  const service = serviceOf(error);
  const missing = findMissingObjects(tx, stack);
  const others = toBlockers(error)
    .filter((blocker) => missing.length === 0 || !isMissingObject(blocker))
    .map((blocker) =>
      service === undefined
        ? blocker
        : {
            ...blocker,
            ...positionOf(service, blocker.path, stack.fieldPositions),
            message: `${service}: ${blocker.message}`,
          },
    );
  const payloads = missing.flatMap(({ kind, name }) => (kind === 'network' ? [] : { kind, name }));
  return defined({
    blockers: [...others, ...missing.map((object) => missingBlocker(object, stack))],
    missingPayloads: payloads.length === 0 ? undefined : payloads,
  });
}

/** Adds the service and its line to an error of a deploy. An error about a missing object names all of them. */
export function stackError(tx: ReadTx, error: unknown, stack: StackSpecs): unknown {
  const service = serviceOf(error);
  if (service === undefined || !isSwarmError(error)) {
    return error;
  }
  const { code, temporary, fields, details } = error;
  const position = positionOf(service, fields[0]?.path ?? '', stack.fieldPositions);
  const { blockers, ...missing } = fields.some(isMissingObject)
    ? stackBlockers(tx, error, stack)
    : { blockers: [{ line: position?.line, message: `${service}: ${error.message}` }] };
  const lines = blockers.map(({ line, message }) =>
    line === undefined ? message : `${message} (line ${String(line)})`,
  );
  return new SwarmError(code, lines.join('\n'), {
    cause: error,
    temporary,
    fields,
    details: { ...details, ...missing },
  });
}

function serviceOf(error: unknown): string | undefined {
  const service = isSwarmError(error) ? error.details['stackService'] : undefined;
  return typeof service === 'string' ? service : undefined;
}

const isMissingObject = ({ code, path }: Pick<FieldProblem, 'code' | 'path'>): boolean =>
  code === 'not_found' && /\.(?:network|secret|config)s(?:\[|$)/.test(path);

function missingBlocker({ kind, name, path, services }: MissingObject, stack: StackSpecs): FieldProblem {
  const problem =
    kind === 'network'
      ? `network ${name} not found; create it with "swarm network create ${name}"`
      : `${kind} not found: ${name}; create it with "swarm ${kind} create ${name} FILE"`;
  return {
    path,
    code: 'not_found',
    ...positionOf(services[0] ?? '', path, stack.fieldPositions),
    message: `${listNames(services)}: ${problem}`,
  };
}
