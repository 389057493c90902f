import { invalid } from './errors.ts';
import { flagValue, parseFlags, splitAssignment, suggestion, type Flags } from './flags.ts';
import { parseHealthcheck } from './healthcheck.ts';
import { jsonArray, splitFirst, splitHead, splitWords, type Statement } from './syntax.ts';

/** A statement whose flags and arguments are valid. Variables are not expanded yet. */
export interface Instruction extends Omit<Statement, 'flags'> {
  readonly flags: Flags;
  /** For ENV and LABEL, each argument is `name=value`. */
  readonly args: readonly string[];
  /** The arguments were written as a JSON array. */
  readonly isExecForm: boolean;
}

type ArgumentParser = (statement: Statement, flags: Flags) => readonly string[];

const PARSERS: Readonly<Record<string, ArgumentParser>> = {
  ADD: copyArguments,
  ARG: (statement) => requireNames(statement, splitWords(statement.rest, statement.escape)),
  CMD: commandArguments,
  COPY: copyArguments,
  ENTRYPOINT: commandArguments,
  ENV: assignments,
  EXPOSE: (statement) => atLeastOne(statement, fields(statement.rest)),
  FROM: fromArguments,
  HEALTHCHECK: ({ rest }, flags) => parseHealthcheck(rest, flags).test,
  LABEL: assignments,
  MAINTAINER: oneArgument,
  ONBUILD: triggerArguments,
  RUN: runArguments,
  SHELL: shellArguments,
  STOPSIGNAL: oneArgument,
  USER: oneArgument,
  VOLUME: volumeArguments,
  WORKDIR: oneArgument,
};

/** @throws SwarmError `invalid_argument` */
export function parseInstruction(statement: Statement): Instruction {
  const { keyword, text, rest } = statement;
  const parse = PARSERS[keyword];
  if (parse === undefined) {
    throw invalid(`unknown instruction: ${splitFirst(text)[0]}${suggestion(keyword, Object.keys(PARSERS))}`);
  }
  const flags = parseFlags(statement);
  return { ...statement, flags, args: parse(statement, flags), isExecForm: jsonArray(rest) !== undefined };
}

function fields(text: string): readonly string[] {
  return text.match(/\S+/g) ?? [];
}

function jsonStrings(text: string): readonly string[] | undefined {
  const items = jsonArray(text);
  if (items === undefined || items.every((item) => typeof item === 'string')) {
    return items;
  }
  throw invalid('when using JSON array syntax, arrays must be comprised of strings only');
}

function atLeastOne({ keyword }: Statement, args: readonly string[]): readonly string[] {
  if (args.length === 0) {
    throw invalid(`${keyword} requires at least one argument`);
  }
  return args;
}

function oneArgument({ keyword, rest }: Statement): readonly string[] {
  if (rest === '') {
    throw invalid(`${keyword} requires exactly one argument`);
  }
  return [rest];
}

function commandArguments({ rest }: Statement): readonly string[] {
  return jsonStrings(rest) ?? [rest];
}

function runArguments(statement: Statement, flags: Flags): readonly string[] {
  const [network, security] = [flagValue(flags, 'network'), flagValue(flags, 'security')];
  if (!['', 'default', 'none', 'host'].includes(network)) {
    throw invalid(`invalid network mode "${network}"`);
  }
  if (!['', 'sandbox', 'insecure'].includes(security)) {
    throw invalid(`security "${security}" is not valid`);
  }
  return commandArguments(statement);
}

function requireNames(statement: Statement, words: readonly string[]): readonly string[] {
  if (words.some((word) => word.startsWith('='))) {
    throw invalid(`${statement.keyword} names can not be blank`);
  }
  return atLeastOne(statement, words);
}

/** `a=b c="d e"`, or the legacy form `a b c`. */
function assignments(statement: Statement): readonly string[] {
  const words = requireNames(statement, splitWords(statement.rest, statement.escape));
  const bare = words.findIndex((word) => splitAssignment(word)[1] === undefined);
  if (bare > 0) {
    throw invalid(
      `Syntax error - can't find = in ${JSON.stringify(words[bare])}. Must be of the form: name=value`,
    );
  }
  const [name, value] = splitFirst(statement.rest);
  if (bare === 0 && value === '') {
    throw invalid(`${statement.keyword} must have two arguments`);
  }
  return bare === 0 ? [`${name}=${value}`] : words;
}

function copyArguments({ keyword, rest, heredocs }: Statement): readonly string[] {
  const args =
    heredocs.length > 0
      ? splitWords(rest.replaceAll(/(?<=<<-?)\s+/g, ''))
      : (jsonStrings(rest) ?? fields(rest));
  if (args.length < 2) {
    throw invalid(
      `${keyword} requires at least two arguments, but only one was provided. Destination could not be determined`,
    );
  }
  if (heredocs.length > 0 && args.at(-1)?.startsWith('<<') === true) {
    throw invalid(`${keyword} cannot accept a heredoc as a destination`);
  }
  return args;
}

/** Returns the base and, if there is one, the stage name in lower case. */
function fromArguments({ rest }: Statement): readonly string[] {
  const words = fields(rest);
  const [base = '', as = '', name = ''] = words;
  if (words.length === 1) {
    return words;
  }
  if (words.length !== 3 || as.toUpperCase() !== 'AS') {
    throw invalid('FROM requires either one or three arguments');
  }
  if (!/^[a-z][\w.-]*$/i.test(name)) {
    throw invalid(
      `invalid name for build stage: "${name}", name can't start with a number or contain symbols`,
    );
  }
  return [base, name.toLowerCase()];
}

function triggerArguments(statement: Statement): readonly string[] {
  const { keyword } = splitHead(statement.rest);
  if (keyword === 'ONBUILD') {
    throw invalid("Chaining ONBUILD via `ONBUILD ONBUILD` isn't allowed");
  }
  if (keyword === 'FROM' || keyword === 'MAINTAINER') {
    throw invalid(`${keyword} isn't allowed as an ONBUILD trigger`);
  }
  return atLeastOne(statement, fields(statement.rest));
}

function shellArguments(statement: Statement): readonly string[] {
  const shell = jsonStrings(statement.rest);
  if (shell === undefined && statement.rest !== '') {
    throw invalid('SHELL requires the arguments to be in JSON form');
  }
  return atLeastOne(statement, shell ?? []);
}

function volumeArguments(statement: Statement): readonly string[] {
  const paths = jsonStrings(statement.rest) ?? splitWords(statement.rest, statement.escape);
  if (paths.some((path) => path.trim() === '')) {
    throw invalid('VOLUME specified can not be an empty string');
  }
  return atLeastOne(statement, paths).map((path) => path.trim());
}
