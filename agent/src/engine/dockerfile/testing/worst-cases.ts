import { isSwarmError } from '@skep/kernel';
import { repeatLines as lines, type WorstCase } from '@skep/kernel/testing';
import { EMPTY_IMAGE_CONFIG } from '@skep/oci';

import { contextPaths } from '../build-plan.ts';
import { analyze } from '../checks/analysis.ts';
import { outlineOf } from '../checks/outline.ts';
import { runChecks } from '../checks/run-checks.ts';
import { parseDockerfile } from '../parse-dockerfile.ts';

/** Sets `L` to 512 KiB, in 12 lines. */
const LARGE = `ARG L=${'a'.repeat(256)}\n${'ARG L=$L$L\n'.repeat(11)}`;

/** Joins many words to one instruction. */
const words = (count: number, word: (index: number) => string): string =>
  `${Array.from({ length: count }, (_, i) => ` ${word(i)}`).join('\\\n')} `;

/** Does all that a build does with a Dockerfile before its first step. Returns an error as `line: message`. */
async function plan(text: string, ignored: readonly string[] = []): Promise<string> {
  try {
    const analysis = await analyze(parseDockerfile(text), {
      target: '',
      buildArgs: new Map(),
      contexts: new Map(),
      allowsHostNetwork: false,
      hostPlatform: { os: 'linux', architecture: 'amd64' },
      platform: undefined,
      resolveImage: (id) => Promise.resolve({ id, config: EMPTY_IMAGE_CONFIG }),
    });
    runChecks(text, analysis, ignored);
    if (analysis.plan === undefined) {
      throw analysis.error;
    }
    contextPaths(analysis.plan, '');
    outlineOf(text, analysis, analysis.plan);
    return `${analysis.plan.target.steps.length} steps`;
  } catch (error: unknown) {
    if (!isSwarmError(error)) {
      throw error;
    }
    return `${(error.details['lines'] as number[] | undefined)?.[0] ?? ''}: ${error.message}`;
  }
}

const TOO_LARGE = /^\d+: .* more than 32 MiB/;
const TOO_COMPLEX = /^\d+: .* too complex/;

export const WORST_CASES: Readonly<Record<string, WorstCase>> = {
  'global arguments': {
    run: () => plan(`${LARGE}${lines(5000, (i) => `ARG A${i}=$L`)}FROM a`),
    expected: TOO_LARGE,
  },
  'values of one instruction': {
    run: () => plan(`FROM a\n${LARGE}ENV${words(5000, (i) => `A${i}=$L`)}`),
    expected: /^14: .* 32 MiB/,
  },
  'here-documents': {
    run: () => plan(`FROM a\n${LARGE}${'COPY <<E /\n$L\nE\n'.repeat(5000)}`),
    expected: TOO_LARGE,
  },
  'the environment of many steps': {
    run: () => plan(`FROM a\n${LARGE}ENV E=$L\nARG L=\n${'RUN a\n'.repeat(5000)}`),
    expected: TOO_LARGE,
  },
  'an argument that is declared repeatedly': {
    run: () => plan(`FROM a\n${LARGE}ARG${words(5000, () => 'L')}\nRUN a`),
    expected: TOO_LARGE,
  },
  'many stages': {
    run: () => plan(`${LARGE}FROM a AS s0\n${lines(400, (i) => `FROM s${i} AS s${i + 1}\nARG L\nUSER $L`)}`),
    expected: TOO_LARGE,
  },
  'a chain of stages': {
    run: () => plan(`FROM a AS s0\n${lines(2000, (i) => `FROM s${i} AS s${i + 1}`)}`),
    expected: /^1502: more than 500 stages/,
  },
  'a long working directory': {
    isSlow: true,
    run: () => plan(`FROM a\n${LARGE}WORKDIR /$L\n${'COPY a b\n'.repeat(5000)}`),
    expected: TOO_LARGE,
  },
  'the names of skipped stages': {
    run: () => plan(`${LARGE}${'FROM $L\n'.repeat(5000)}FROM a`),
    expected: TOO_LARGE,
  },
  'variable modifiers': {
    run: () => plan(`FROM a\n${LARGE}${'ARG A=${L##*}\n'.repeat(5000)}`),
    expected: TOO_COMPLEX,
  },
  'port ranges': {
    run: () => plan(`FROM a\nEXPOSE${words(5000, (i) => `${i + 1}-65535`)}`),
    expected: /^2: .* too complex/,
  },
  'many variables': {
    run: () => plan(`FROM a\nARG${words(20_000, (i) => `A${i}=`)}\n${'ARG B\n'.repeat(5000)}`),
    expected: TOO_COMPLEX,
    isSlow: true,
  },
  'many labels': {
    run: () => plan(`FROM a\nLABEL${words(20_000, (i) => `a${i}=`)}\n${'LABEL b=\n'.repeat(5000)}`),
    expected: TOO_COMPLEX,
    isSlow: true,
  },
  'triggers of many stages': {
    run: () =>
      plan(
        `FROM a AS b\nONBUILD CMD ${'a'.repeat(60_000)}\n${lines(400, (i) => `FROM b\nCOPY --from=${i} a a`)}`,
      ),
    expected: TOO_COMPLEX,
  },
  'exclusions of many sources': {
    run: () => plan(`FROM a\nCOPY${words(20_000, () => '--exclude=a')}${words(20_000, () => 'a')}/`),
    expected: /^2: .* too complex/,
  },
  'shift operators': {
    isSlow: true,
    run: () => plan(`FROM a\nRUN${words(40_000, () => '<< a')}${'\n'.repeat(100_000)}`),
    expected: /^1 steps/,
  },
  'a long path with parents': {
    run: () => plan(`FROM a\n${LARGE}COPY --parents $L /`),
    expected: /^13 steps/,
  },
  'unclosed brackets in .dockerignore': {
    run: () => plan('FROM a', ['['.repeat(1_000_000)]),
    expected: /syntax error in pattern/,
  },
  'many patterns in .dockerignore': {
    run: () =>
      plan(
        `FROM a\nCOPY${words(10_000, (i) => `a${i}`)}/`,
        Array.from({ length: 10_000 }, (_, i) => `*b${i}`),
      ),
    expected: /^1 steps/,
    isSlow: true,
  },
  'ordinary: 500 variables, 500 labels and 100 commands': {
    run: () => {
      const settings = lines(500, (i) => `ENV VARIABLE_${i}=$PATH\nLABEL label.${i}=$VARIABLE_${i}`);
      return plan(`FROM a\n${settings}EXPOSE 1-65535\n${`RUN ${'a'.repeat(5000)}\n`.repeat(100)}`);
    },
    expected: /^1101 steps/,
  },
};
