import { defined, fail, isSwarmError, ok, type Result } from '@skep/kernel';
import type { ImageConfig } from '@skep/oci';

import { applyToConfig, variablesOf, type ConfigState } from '../dockerfile/config-instructions.ts';
import { parseInstruction } from '../dockerfile/instruction.ts';
import { PlanBudget } from '../dockerfile/plan-budget.ts';
import { splitStatements } from '../dockerfile/syntax.ts';

const ALLOWED = /^(?:CMD|ENTRYPOINT|ENV|EXPOSE|HEALTHCHECK|LABEL|ONBUILD|STOPSIGNAL|USER|VOLUME|WORKDIR)$/;

/** Applies `--change` instructions of `docker commit` and `docker import` to an image's configuration. */
export function applyChanges(config: ImageConfig, changes: readonly string[]): Result<ImageConfig> {
  let state: ConfigState = { config, variables: variablesOf(config.env), hasOwnCmd: false };
  const budget = new PlanBudget();
  try {
    for (const statement of splitStatements(changes.join('\n'))) {
      if (!ALLOWED.test(statement.keyword)) {
        return fail('invalid_argument', `${statement.keyword.slice(0, 40)} is not a valid change command`);
      }
      state = applyToConfig(state, parseInstruction(statement), budget).state;
    }
  } catch (error: unknown) {
    if (isSwarmError(error)) {
      return { ok: false, error };
    }
    throw error;
  }
  return ok(defined({ ...state.config, argsEscaped: config.argsEscaped }));
}
