import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import type { Command, Option } from 'commander';
import { describe, expect, test } from 'vitest';

import { createProgram } from '../program.ts';
import { pathOf, visibleCommands, visibleOptions } from './tree.ts';

const ROOT = fileURLToPath(new URL('../../../../', import.meta.url));
const PROGRAM = await createProgram();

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

function problemsOf(page: string): string[] {
  return codeOf(page)
    .flatMap(commandLinesOf)
    .flatMap((words) => check(PROGRAM, words).map((problem) => `${problem} in: swarm ${words.join(' ')}`));
}

test('every command in the manual exists and uses documented options', () => {
  const pages = globSync(['README.md', 'docs/**/*.md'], { cwd: ROOT }).filter(
    (path) => !path.startsWith('docs/internals/adr/'),
  );
  const problems = pages.flatMap((path) =>
    problemsOf(readFileSync(join(ROOT, path), 'utf8')).map((problem) => `${path}: ${problem}`),
  );
  expect(pages).toContain('docs/reference/cli.md');
  expect(problems).toEqual([]);
});

describe('the check', () => {
  test.each([
    ['`swarm service lss`', 'unknown command service lss'],
    ['`swarm service versions web`', 'unknown command service versions'],
    ['`swarm machine keep`', 'unknown command machine keep'],
    ['`swarm backup verify`', 'unknown command backup verify'],
    ['`swarm node promote\\|degrade`', 'unknown command node degrade'],
    ['`swarm stack git --every=5m shop`', 'unknown option --every'],
    ['`swarm service ls --context x`', 'unknown option --context'],
    ['`swarm exec -ix web sh`', 'unknown option -x'],
    ['`swarm service create --name web --port 80 nginx`', 'unknown option --port'],
    ['```sh\n$ sudo swarm init \\\n  --addr x\n```', 'unknown option --addr'],
    ['```sh\necho x | SKEP_TOKEN=t swarm secret create a --stdin\n```', 'unknown option --stdin'],
    ['```sh\nTOKEN=$(swarm join-token worker --short)\n```', 'unknown option --short in'],
    ['```\nerror: run "swarm repair" first\n```', 'unknown command repair in'],
  ])('reports %j', (page, problem) => {
    expect(problemsOf(page)).toEqual([expect.stringContaining(problem)]);
  });

  test.each([
    'Prose about a swarm manager, and `docker swarm init --default-addr-pool x`.',
    '`swarm --context production service list -q | xargs -n1 echo`',
    '`swarm service create --env --odd nginx nginx -g "daemon off;"`',
    '`swarm logs -fn50 web` and `swarm backup cluster.backup`',
    '`swarm COMMAND --help` and `swarm service update --read-only=false web`',
    '```sh\nswarm node ls  # not --all\nswarm ca > ca.pem; ls -l\n```',
  ])('accepts %j', (page) => {
    expect(problemsOf(page)).toEqual([]);
  });
});
