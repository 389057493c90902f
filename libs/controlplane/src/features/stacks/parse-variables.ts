import { describeUnset, parseEnvFile } from '@skep/compose';
import { ownValue } from '@skep/kernel';
import { LimitError } from '@skep/kernel/budget';

/** The `.env` file that supplies the variables of a stack. */
export interface VariablesText {
  readonly stack: string;
  readonly path: string;
  readonly source: string;
  /** They take precedence over those of the file. */
  readonly variables: Readonly<Record<string, string>>;
}

export type ParsedVariables =
  | { readonly values: Readonly<Record<string, string>>; readonly warning?: string }
  /** An exceeded limit, with the file and line. */
  | { readonly problem: string };

/** Expands a `.env` file. The manager calls this through `ComposeReader`. */
export function parseVariables({ stack, path, source, variables }: VariablesText): ParsedVariables {
  try {
    const { values, unset } = parseEnvFile(source, {
      file: path,
      valueOf: (key) => ownValue(variables, key),
      fallback: (key) => (key === 'COMPOSE_PROJECT_NAME' ? stack : undefined),
    });
    return {
      values: Object.fromEntries(values),
      ...(unset.length > 0 && { warning: describeUnset(path, unset) }),
    };
  } catch (error: unknown) {
    if (error instanceof LimitError) {
      return { problem: error.message };
    }
    throw error;
  }
}
