import type { Command, Option } from 'commander';

import { createProgram } from '../program.ts';
import { allCommands, pathOf, visibleCommands, visibleOptions } from '../usage/tree.ts';

const PROGRAM = createProgram();

/** `swarm` where a command can start, and the quote before it, if any. This excludes `docker swarm` and prose. */
const START = /(?:^\s*|[|;&(]\s*|[$:-] +|\b(?:sudo|\w+=\S*|ssh \S+) +|(["']))swarm(?= \S)/g;
const WORD = /(?:"[^"]*"|'[^']*'|\S)+/g;
const SHELL_OPERATOR = /^(?:[|;&#]|\d?>|<<|<$)/;
/** `<command>`, `[options]`, `COMMAND`, `$variable` or an ellipsis. */
const PLACEHOLDER = /^[<[A-Z$….]/;

/** The lines of fenced code blocks, with continuation lines joined, and the inline code of a page. */
function codeOf(page: string): string[] {
  return page
    .split(/^ *```.*$/m)
    .flatMap((part, index) =>
      index % 2 === 1
        ? part.replace(/\\\n/g, ' ').split('\n')
        : [...part.matchAll(/`([^`]+)`/g)].map(([, code = '']) =>
            code.replaceAll('\n', ' ').replaceAll('\\|', '|'),
          ),
    );
}

/** The words after each `swarm` in a line of code. */
function commandLinesOf(code: string): string[][] {
  return [...code.matchAll(START)].map(({ 0: start, 1: quote, index }) => {
    const rest = code.slice(index + start.length);
    const [line = ''] = rest.split(quote ?? (start.includes('(') ? ')' : '\n'));
    const words = line.replace(/; /g, ' ; ').match(WORD) ?? [];
    const end = words.findIndex((word) => SHELL_OPERATOR.test(word));
    return end === -1 ? [...words] : words.slice(0, end);
  });
}

function findOption(command: Command, flag: string): Option | undefined {
  return visibleOptions(command).find(({ long, short }) => flag === long || flag === short);
}

/** `--name=value` is one flag, and `-it` is two. The rest of `-n50` is a value. */
function flagsOf(command: Command, word: string): string[] {
  if (word.startsWith('--')) {
    return [word.replace(/=.*/s, '')];
  }
  const [flag, rest] = [word.slice(0, 2), word.slice(2)];
  return rest === '' || findOption(command, flag)?.required === true
    ? [flag]
    : [flag, ...flagsOf(command, `-${rest}`)];
}

function checkOption(command: Command, word: string, rest: readonly string[]): string[] {
  const flags = flagsOf(command, word);
  const unknown = flags.filter((flag) => flag !== '--help' && flag !== '-h' && !findOption(command, flag));
  if (unknown.length > 0) {
    return unknown.map((flag) => `unknown option ${flag}`);
  }
  const last = flags.at(-1) ?? '';
  const hasValue = findOption(command, last)?.required === true && word.endsWith(last.replace(/^-/, ''));
  return check(command, rest.slice(hasValue ? 1 : 0));
}

/** A word can list alternatives, as in `promote|demote`. */
function checkSubcommand(command: Command, word: string, rest: readonly string[]): string[] {
  return word.split('|').flatMap((name) => {
    const found = visibleCommands(command).find((each) => [each.name(), ...each.aliases()].includes(name));
    return found === undefined
      ? [`unknown command ${`${pathOf(command)} ${name}`.trim()}`]
      : check(found, rest);
  });
}

/** Returns the words that are not a documented subcommand or option of `command`. */
function check(command: Command, [word, ...rest]: readonly string[]): string[] {
  if (word === undefined || word === '--') {
    return [];
  }
  if (/^--?[a-z]/i.test(word)) {
    return checkOption(command, word, rest);
  }
  const { commands, registeredArguments } = command;
  if (commands.length > 0 && registeredArguments.length === 0) {
    return PLACEHOLDER.test(word) ? [] : checkSubcommand(command, word, rest);
  }
  // `swarm backup` and `swarm upgrade` take a subcommand or a file.
  if (commands.length > 0 && /^[a-z|-]+$/.test(word)) {
    return checkSubcommand(command, word, rest);
  }
  // After the first argument, the words belong to the command that runs in the container.
  const runsCommand = registeredArguments.some((argument) => argument.name() === 'command');
  return runsCommand && !/^(?:\[|\.\.\.|…)/.test(word) ? [] : check(command, rest);
}

/** Returns the unknown commands and options in the `swarm` command lines of a Markdown page. */
export function findUsageProblems(page: string): string[] {
  return codeOf(page)
    .flatMap(commandLinesOf)
    .flatMap((words) => check(PROGRAM, words).map((problem) => `${problem} in: swarm ${words.join(' ')}`));
}

/** Lists every command and flag, as `swarm service ls`, `swarm service ls -q` and `swarm service ls --format VALUE`. */
export function listUsages(): string[] {
  return allCommands(PROGRAM).flatMap((command) => {
    const path = `swarm ${pathOf(command)}`.trim();
    const flags = visibleOptions(command).flatMap(({ short, long, required }) =>
      [short, long].flatMap((flag) => (flag === undefined ? [] : `${flag}${required ? ' VALUE' : ''}`)),
    );
    return [path, ...flags.map((flag) => `${path} ${flag}`)];
  });
}
