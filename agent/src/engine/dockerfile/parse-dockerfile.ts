import { invalid, parseError, withLines } from './errors.ts';
import { parseInstruction, type Instruction } from './instruction.ts';
import { splitStatements } from './syntax.ts';

export interface StageDefinition {
  readonly index: number;
  /** In lower case; empty for a stage without `AS`. */
  readonly name: string;
  readonly from: Instruction;
  readonly instructions: readonly Instruction[];
}

export interface Dockerfile {
  /** The ARG instructions before the first FROM. */
  readonly globalArgs: readonly Instruction[];
  readonly stages: readonly StageDefinition[];
}

/** Parses and validates all stages, including those that a build will skip. @throws SwarmError `invalid_argument` */
export function parseDockerfile(text: string): Dockerfile {
  const globalArgs: Instruction[] = [];
  const stages: StageDefinition[] = [];
  let instructions = globalArgs;
  for (const statement of splitStatements(text)) {
    let instruction: Instruction;
    try {
      instruction = parseInstruction(statement);
    } catch (error: unknown) {
      throw parseError(error, statement.lines);
    }
    if (instruction.keyword === 'FROM') {
      instructions = [];
      stages.push({ index: stages.length, name: instruction.args[1] ?? '', from: instruction, instructions });
    } else if (stages.length > 0 || instruction.keyword === 'ARG') {
      instructions.push(instruction);
    } else {
      throw withLines(invalid('no build stage in current context'), statement.lines);
    }
  }
  if (stages.length === 0) {
    throw invalid(
      globalArgs.length === 0
        ? 'failed to parse Dockerfile: file with no instructions'
        : 'dockerfile contains no stages to build',
    );
  }
  return { globalArgs, stages };
}
