import { EMPTY_IMAGE_CONFIG } from '@skep/oci';
import { expect, test } from 'vitest';

import { parseDockerfile } from '../parse-dockerfile.ts';
import { analyze } from './analysis.ts';
import { runChecks } from './run-checks.ts';

async function check(text: string, buildArgs: Record<string, string> = {}): Promise<string> {
  const hostPlatform = { os: 'linux', architecture: 'amd64' };
  const config = { ...EMPTY_IMAGE_CONFIG, ...hostPlatform, env: ['APP=/app'] };
  const analysis = await analyze(parseDockerfile(text), {
    target: '',
    hostPlatform,
    platform: undefined,
    allowsHostNetwork: false,
    contexts: new Map([['linked', undefined]]),
    buildArgs: new Map(Object.entries(buildArgs)),
    resolveImage: (id) => Promise.resolve({ id, config }),
  });
  const { warnings, violation } = runChecks(text, analysis, ['tmp', '.*']);
  const failure = (analysis.error ?? violation) === undefined ? [] : ['failed'];
  return [...warnings.map(({ rule, lines }) => `${rule}:${lines[0]}`), ...failure].join(' ');
}

test.each([
  ['from a\nrun x\nUSER b', 'ConsistentInstructionCasing:3'],
  ['FROM a\nCOPY ./tmp/x /', 'CopyIgnoredFile:2'],
  ['FROM a AS b\nFROM a as B', 'StageNameCasing:2 FromAsCasing:2 DuplicateStageName:2'],
  ['FROM a\nEXPOSE 80:80 53/UDP', 'ExposeInvalidFormat:2 ExposeProtoCasing:2'],
  ['FROM --platform=arm64 a', 'FromPlatformFlagConstDisallowed:1 InvalidBaseImagePlatform:1'],
  ['ARG TAG\nFROM a:$TAG', 'InvalidDefaultArgInFrom:2'],
  ['FROM a\nCMD []\nCMD x', 'MultipleInstructionsDisallowed:2 JSONArgsRecommended:3'],
  ['FROM a\nENV A b=c\nMAINTAINER me', 'LegacyKeyValueFormat:2 MaintainerDeprecated:3'],
  ['FROM a\r\nRUN x \\\r\n\r\n y', 'NoEmptyContinuation:2'],
  ['FROM --platform=$TARGETPLATFORM a AS context', 'RedundantTargetPlatform:1 ReservedStageName:1'],
  ['FROM a\nARG api_key', 'SecretsUsedInArgOrEnv:2'],
  ['FROM $X', 'UndefinedArgInFrom:1 InvalidDefaultArgInFrom:1 failed'],
  ['ARG X=1\nFROM a\nCOPY --chown=$X $X/a /', 'UndefinedVar:3'],
  ['FROM a\nWORKDIR b\nWORKDIR c', 'WorkdirRelativePath:2'],
  ['\uFEFF# check=skip=FromAsCasing, UndefinedVar;error=true\r\nFROM a as B', 'StageNameCasing:2 failed'],
  ['FROM a\n# check=skip=all\nENV A b\nENV C d', 'LegacyKeyValueFormat:4'],
])('%j reports %s', async (text, expected) => {
  expect(await check(text)).toBe(expected);
});

test.each([
  "FROM a\nENV A=$APP:$PATH B='$X' C=\\$X D=${X:-d} E=${X:+:$X}\nRUN echo $X\nONBUILD ENV A $X",
  'FROM a AS b\nARG X Y=$X\nWORKDIR $APP\nFROM b\nWORKDIR c$X',
  'FROM a\nRUN <<A <<B\n\nA\n\nB\nRUN x \\\n# comment\n y\n\n',
  'FROM a\nSHELL ["sh"]\nCMD x\nHEALTHCHECK CMD x',
  'FROM a\nARG PUBLIC_KEY PASSWORD_FILE KEYBOARD',
  'FROM --platform=amd64 a AS b-amd64\nFROM b-$TARGETARCH',
  'FROM linked AS b\nFROM b\nENV A=$X',
  'FROM a\nCOPY . /\nCOPY --from=b tmp /',
  'FROM a\nENV UNUSED $APP\nFROM a',
  '# check=skip=all;error=true;experimental=all\nFROM a as B',
])('%j has no warnings', async (text) => {
  expect(await check(text)).toBe('');
});

test('BUILDKIT_DOCKERFILE_CHECK replaces the directive', async () => {
  const buildArgs = { BUILDKIT_DOCKERFILE_CHECK: 'error=1' };
  expect(await check('# check=skip=all\nFROM a as b', buildArgs)).toBe('FromAsCasing:2 failed');
});

test.each(['skip', 'error=maybe', 'other=1'])('rejects the option %s', async (option) => {
  await expect(check(`# check=${option}\nFROM a`)).rejects.toThrow(`invalid check option "${option}"`);
});

test('limits the number of warnings', async () => {
  expect((await check(`FROM a${'\nENV A b'.repeat(150)}`)).split(' ')).toHaveLength(100);
});
