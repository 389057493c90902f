import type { Instruction } from '../instruction.ts';

/** Docker's stable build checks, each with the reason for it. */
export const RULES = {
  ConsistentInstructionCasing: 'Instructions in mixed case are hard to read',
  CopyIgnoredFile: 'Ignored files are not in the build context',
  DuplicateStageName: 'A repeated stage name is ambiguous',
  ExposeInvalidFormat: 'An image cannot choose a host address or host port',
  ExposeProtoCasing: 'Protocols are conventionally in lower case',
  FromAsCasing: 'Keywords in mixed case are hard to read',
  FromPlatformFlagConstDisallowed: 'A fixed platform prevents builds for other platforms',
  InvalidBaseImagePlatform: 'Programs for another platform need emulation',
  InvalidDefaultArgInFrom: 'The build fails without --build-arg',
  JSONArgsRecommended: 'A program that a shell starts may not receive stop signals',
  LegacyKeyValueFormat: 'The form without an equals sign is deprecated',
  MaintainerDeprecated: 'A label has replaced MAINTAINER',
  MultipleInstructionsDisallowed: 'An image has one command, one entrypoint and one health check',
  NoEmptyContinuation: 'Empty lines inside an instruction are deprecated',
  RedundantTargetPlatform: 'FROM uses the target platform by default',
  ReservedStageName: 'The names scratch and context have a special meaning',
  SecretsUsedInArgOrEnv: 'Anyone with the image can read its arguments and environment',
  StageNameCasing: 'Stage names in lower case are easier to distinguish from keywords',
  UndefinedArgInFrom: 'FROM sees only the arguments declared before the first stage',
  UndefinedVar: 'An undefined variable expands to an empty string',
  WorkdirRelativePath: 'A new base image can have a different working directory',
} as const;

export type Rule = keyof typeof RULES;

export type Findings = Generator<readonly [rule: Rule, at: Instruction, message: string], void>;
